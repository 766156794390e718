/**
 * How entries of the state machine get into the log: this node's batches through the leader, those of other nodes when this
 * one leads, and what a leader writes by itself (keys and users whose time is up, what it decides about members). Time and seed are stamped here.
 */
import type { Index, NodeId, ProposeResult, RaftCoreApi } from "@ferrite/raft";
import {
  asBuffer,
  BatchBuilder,
  NODE_ACTOR_ID,
  NO_ORIGIN,
  stamp,
  uuidBytes,
  type BatchKind,
  stampMemoryCeiling,
} from "../../../engine/state-machine/batch.ts";
import type { EntryPool } from "../../../engine/state-machine/entry-pool.ts";
import { CommitPush, type CommitPushPorts } from "./commit-push.ts";
import { EntryRoom } from "./entry-room.ts";
import { ExpiryCycle, UserExpiryCycle } from "./expiry-cycle.ts";
import { ForwardedWrites } from "./forwarding.ts";
import type { LogicalClock } from "../logical-clock.ts";
import type { OwnBatch } from "./proposals.ts";
import { WaitingWrites } from "./waiting-writes.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { PeerPayload } from "../transport.ts";

export interface EntryWriterPorts extends Omit<CommitPushPorts, "push"> {
  readonly nodeId: NodeId;
  readonly core: RaftCoreApi;
  readonly clock: LogicalClock;
  readonly pool: EntryPool;
  machine(): StateMachine;
  /** Whose writes are taken. */
  isMember(id: NodeId): boolean;
  hasSpace(): boolean;
  memoryCeilingBytes(): number;
  /** In [0, 1). */
  random(): number;
  /** Whether a batch of clients has to wait until memory is free (eviction/). */
  holds(sizeBytes: number, appendedBytes: number): boolean;
  /** False when it can not go now. */
  send(to: NodeId, payload: PeerPayload): boolean;
}

export class EntryWriter {
  readonly #ports: EntryWriterPorts;
  /** This node's batches bear it as their origin. */
  readonly ownKey: string;
  /** Of those that have written: made once, as every batch is compared with it. */
  readonly #nodeKeys: Map<NodeId, string> = new Map();
  readonly #forwarded: ForwardedWrites;
  readonly #commitPush: CommitPush;
  readonly #room: EntryRoom;
  readonly #waiting: WaitingWrites;
  /** Leader only: whether keys whose time is up are looked for. */
  expiresActively = true;
  /** Leader only: the newest entry of its own that may take long to apply, until the others are told that it is committed; else 0. */
  #longIndex: Index = 0;
  readonly #keyExpiry: ExpiryCycle = new ExpiryCycle();
  readonly #userExpiry: UserExpiryCycle = new UserExpiryCycle();

  constructor(ports: EntryWriterPorts) {
    this.#ports = ports;
    this.ownKey = keyOf(ports.nodeId);
    this.#commitPush = new CommitPush({ ...ports, push: () => ports.core.pushCommit() });
    this.#room = new EntryRoom(() => ports.machine());
    this.#waiting = new WaitingWrites({
      holds: (sizeBytes) => ports.holds(sizeBytes, this.#room.appendedSizeBytes),
      take: (from, batch) => this.#take(from, batch),
    });
    this.#forwarded = new ForwardedWrites({
      isLeader: () => ports.core.role() === "leader",
      hasSpace: () => ports.hasSpace(),
      appliedSequence: (originKey, incarnation) =>
        ports.machine().sessions.sequenceOf(originKey, incarnation),
      propose: (batch, writes, origin) => this.#append(batch, writes, origin),
      timeMs: () => ports.clock.nowMs(),
      seed: () => this.#seed(),
      hurry: (node) => ports.core.pushCommit(node),
    });
  }

  /** Short while there is much to remove. */
  get expiryPauseMs(): number {
    return this.#keyExpiry.pauseMs;
  }

  /** Another term or leader: what was appended before may be gone. */
  leaderChanged(): void {
    this.#longIndex = 0;
    this.#forwarded.forget();
    this.#waiting.clear();
    this.#room.leaderChanged(this.#ports.core.lastIndex());
    this.#keyExpiry.reset();
    this.#userExpiry.reset();
  }

  /** Leader only: nodes whose clients wait hear of a new commit index at once, and all do of what may take long. */
  tellWaiting(): void {
    const { core } = this.#ports;
    this.#forwarded.tellWaiting(core.commitIndex());
    if (this.#longIndex === 0) return;
    core.pushCommit();
    if (core.commitIndex() >= this.#longIndex) this.#longIndex = 0;
  }

  /** Leader only: the others hear of it when no append follows. True when a round is to follow. */
  tellCommit(): boolean {
    const { core } = this.#ports;
    return core.role() === "leader" && this.#commitPush.check(core.commitIndex(), core.lastIndex());
  }

  /** Hands one of this node's batches to the leader. False when it can not be taken now. */
  readonly sendOwn = (batch: OwnBatch): boolean => {
    const { core, nodeId, clock } = this.#ports;
    const leader = core.leader();
    if (leader === null) return false;
    if (leader !== nodeId) return this.#ports.send(leader, { kind: "forward", batch: batch.bytes });
    // A leader takes nothing out of its log while its term lasts: a second copy would be passed over in apply.
    if (batch.placedInTerm === core.term()) return true;
    if (!this.#ports.hasSpace() || !this.#waiting.mayTakeOwn(batch.bytes.length)) return false;
    // Bytes that went to a log or to another node once must not change: the new stamp goes on a copy.
    const bytes = batch.attempts > 0 || batch.logged ? Buffer.from(batch.bytes) : batch.bytes;
    stamp(bytes, { timeMs: clock.nowMs(), seed: this.#seed() });
    const { accepted } = this.#append(bytes, batch.clients.length, nodeId);
    if (accepted) {
      // The proposal keeps its own reference, because it may have to be sent again after the log has released the entry.
      this.#ports.pool.retain(bytes);
      batch.logged = true;
      batch.placedInTerm = core.term();
      if (batch.mayTakeLong) this.#longIndex = core.lastIndex();
    }
    return accepted;
  };

  /** Takes in what has waited for memory. True when a round is to follow. */
  work(): boolean {
    return this.#waiting.work();
  }

  /** A batch of another node. Its bytes belong to this node from now on. */
  receive(from: NodeId, batch: Uint8Array): void {
    if (this.#ports.core.role() === "leader") this.#waiting.receive(from, asBuffer(batch));
    else this.#take(from, asBuffer(batch));
  }

  #take(from: NodeId, batch: Buffer): void {
    // Not a member, or none any more: it gets no answer, as it has no promise of one (engine/state-machine/members-in-apply.ts).
    if (!this.#ports.isMember(from)) return void this.#nodeKeys.delete(from);
    let key = this.#nodeKeys.get(from);
    if (key === undefined) {
      key = keyOf(from);
      this.#nodeKeys.set(from, key);
    }
    const refusal = this.#forwarded.receive(from, key, batch);
    if (refusal !== null) this.#ports.send(from, refusal);
  }

  /** Leader only: names what has expired. */
  tick(monotonicMs: number): void {
    const { clock } = this.#ports;
    const { keyspace, users, changes } = this.#ports.machine();
    const keys = this.expiresActively
      ? this.#keyExpiry.tick(keyspace, clock.nowMs(), monotonicMs, changes.stamps.count)
      : [];
    for (const entry of keys) this.#propose(entry);
    // The first shard removes expired users for all.
    if (this.#ports.machine().shards.isSecondary) return;
    const expired = this.#userExpiry.tick(users.nextExpiryMs, clock.nowMs(), monotonicMs);
    if (expired !== null) this.#propose(expired);
  }

  /** Leader only: appends an entry of its own with one record. Its index, or null when it can not be appended now. */
  lead(kind: typeof BatchKind.Raise | typeof BatchKind.Leader, record: Buffer): Index | null {
    const builder = new BatchBuilder(kind);
    builder.add(record, 0, record.length, NODE_ACTOR_ID);
    return this.append(builder.seal(NO_ORIGIN));
  }

  /** Leader only: the same for a batch without origin that is made already. */
  append(batch: Buffer): Index | null {
    const result = this.#propose(batch);
    return result.accepted ? result.index : null;
  }

  /** Appends what clients write. */
  #append(batch: Buffer, writes: number, origin: NodeId): ProposeResult {
    const { core } = this.#ports;
    const { length } = batch;
    if (!this.#room.isFor(writes, length)) {
      return { accepted: false, reason: "overloaded", leader: core.leader() };
    }
    stampMemoryCeiling(batch, this.#ports.memoryCeilingBytes());
    const result = core.propose(batch);
    if (!result.accepted) return result;
    this.#room.appended(result.index, writes, batch.length);
    this.#commitPush.appended(origin);
    return result;
  }

  #propose(bytes: Buffer): ProposeResult {
    stamp(bytes, { timeMs: this.#ports.clock.nowMs(), seed: 0 });
    // Nobody waits for it: what is refused is found again by the next cycle.
    return this.#ports.core.propose(bytes);
  }

  #seed(): number {
    return Math.floor(this.#ports.random() * 0x100000000);
  }
}

function keyOf(id: NodeId): string {
  return uuidBytes(id).toString("latin1");
}
