/**
 * Gets entries into the log. It sends this node's batches to the leader. On the leader, it stamps the time and random seed, and appends
 * local and forwarded batches and the leader's own entries, such as expiry and membership steps.
 */
import type { Index, NodeId, ProposeResult } from "@ferrite/raft";
import {
  asBuffer,
  stamp,
  uuidBytes,
  stampMemoryCeiling,
} from "../../../engine/state-machine/batch.ts";
import { CommitPush } from "./commit-push.ts";
import { CapacityCheck } from "./capacity-check.ts";
import { ExpiryCycle, UserExpiryCycle } from "./expiry-cycle.ts";
import { ForwardedWrites } from "./forwarding.ts";
import type { OwnBatch } from "./proposals.ts";
import { WaitingWrites } from "./waiting-writes.ts";
import { ReplicaPart, type ReplicaContext } from "../context/context.ts";
import type { Evictor } from "../eviction/evictor.ts";
import { writeCeiling } from "../../../engine/state-machine/budget/budget.ts";

interface WriterContext extends ReplicaContext {
  readonly eviction: Pick<Evictor, "holds" | "limits">;
}

export class EntryWriter extends ReplicaPart<WriterContext> {
  /** Caches the origin keys of peers, because every forwarded batch is compared with one. */
  readonly #nodeKeys: Map<NodeId, string> = new Map();
  readonly #forwarded: ForwardedWrites;
  readonly #commitPush: CommitPush;
  readonly #capacity: CapacityCheck;
  readonly #waiting: WaitingWrites;
  /** Whether the leader scans for expired keys. */
  expiresActively = true;
  /** The leader's newest local entry that may be slow to apply, until its commit has been pushed to the followers. Otherwise 0. */
  #longIndex: Index = 0;
  readonly #keyExpiry: ExpiryCycle = new ExpiryCycle();
  readonly #userExpiry: UserExpiryCycle = new UserExpiryCycle();

  constructor(replica: WriterContext) {
    super(replica);
    this.#commitPush = new CommitPush({
      push: () => replica.core.pushCommit(),
      monotonicMs: () => replica.monotonicMs(),
      after: (delayMs, run) => replica.ports.after(delayMs, run),
      planRound: () => replica.plan(),
    });
    this.#capacity = new CapacityCheck(() => replica.machine);
    this.#waiting = new WaitingWrites({
      holds: (sizeBytes) => replica.eviction.holds(sizeBytes, this.#capacity.appendedSizeBytes),
      take: (from, batch) => this.#take(from, batch),
    });
    this.#forwarded = new ForwardedWrites({
      isLeader: () => replica.core.role() === "leader",
      hasSpace: () => !replica.service.isDiskFull,
      appliedSequence: (originKey, incarnation) =>
        replica.machine.sessions.sequenceOf(originKey, incarnation),
      propose: (batch, writes, origin) => this.#append(batch, writes, origin),
      timeMs: () => replica.clock.nowMs(),
      seed: () => this.#seed(),
      expedite: (node) => replica.core.pushCommit(node),
    });
  }

  /** The interval between expiry scans, which is short while many keys are expiring. */
  get expiryPauseMs(): number {
    return this.#keyExpiry.pauseMs;
  }

  /** Forgets the appended entries, which a change of term or leader may have discarded. */
  leaderChanged(): void {
    this.#longIndex = 0;
    this.#forwarded.forget();
    this.#waiting.clear();
    this.#capacity.leaderChanged(this.replica.core.lastIndex());
    this.#keyExpiry.reset();
    this.#userExpiry.reset();
  }

  /** Leader only. Pushes the commit index to nodes whose clients wait for it, and to all nodes for a potentially slow entry. */
  sendCommitToWaiting(): void {
    const { core } = this.replica;
    this.#forwarded.sendCommitToWaiting(core.commitIndex());
    if (this.#longIndex === 0) return;
    core.pushCommit();
    if (core.commitIndex() >= this.#longIndex) this.#longIndex = 0;
  }

  /**
   * Leader only. Pushes the commit index if no append will carry it. Returns true if another round (pass of the
   * replica's loop) is needed.
   */
  sendCommit(): boolean {
    const { core } = this.replica;
    return core.role() === "leader" && this.#commitPush.check(core.commitIndex(), core.lastIndex());
  }

  /** Sends one of this node's batches to the leader. Returns false if that is not possible now. */
  readonly sendOwn = (batch: OwnBatch): boolean => {
    const { core, nodeId, clock } = this.replica;
    const leader = core.leader();
    if (leader === null) return false;
    if (leader !== nodeId)
      return this.replica.ports.transport.send(leader, { kind: "forward", batch: batch.bytes });
    // A leader never truncates its log during its term, so appending again would only add a duplicate.
    if (batch.placedInTerm === core.term()) return true;
    if (this.replica.service.isDiskFull || !this.#waiting.mayTakeOwn(batch.bytes.length))
      return false;
    // Bytes that a log or another node has received must not change, so a retry stamps a copy.
    const bytes = batch.attempts > 0 || batch.logged ? Buffer.from(batch.bytes) : batch.bytes;
    stamp(bytes, { timeMs: clock.nowMs(), seed: this.#seed() });
    const { accepted } = this.#append(bytes, batch.clients.length, nodeId);
    if (accepted) {
      // The proposal keeps its own reference, because it may have to be sent again after the log has released the entry.
      this.replica.pool.retain(bytes);
      batch.logged = true;
      batch.placedInTerm = core.term();
      if (batch.mayTakeLong) this.#longIndex = core.lastIndex();
    }
    return accepted;
  };

  /** Appends the batches that have waited for memory. Returns true if another round is needed. */
  work(): boolean {
    return this.#waiting.work();
  }

  /** Handles a forwarded batch, and takes ownership of its bytes. */
  receive(from: NodeId, batch: Uint8Array): void {
    if (this.replica.core.role() === "leader") this.#waiting.receive(from, asBuffer(batch));
    else this.#take(from, asBuffer(batch));
  }

  #take(from: NodeId, batch: Buffer): void {
    // A batch from a non-member is dropped without a reply (see engine/state-machine/internal-writes-in-apply.ts).
    if (this.replica.machine.members.get(from) === undefined)
      return void this.#nodeKeys.delete(from);
    const key = this.#nodeKeys.getOrInsertComputed(from, keyOf);
    const refusal = this.#forwarded.receive(from, key, batch);
    if (refusal !== null) this.replica.ports.transport.send(from, refusal);
  }

  /** Leader only. Appends entries for expired keys and users. */
  tick(monotonicMs: number): void {
    const { clock, core } = this.replica;
    const { keyspace, users, changes, imports, appliedIndex } = this.replica.machine;
    const nowMs = clock.nowMs();
    const load = {
      changes: changes.stamps.count,
      unapplied: core.lastIndex() - appliedIndex,
      imports: imports.isRunning(nowMs) ? imports : undefined,
    };
    const keys = this.expiresActively
      ? this.#keyExpiry.tick(keyspace, nowMs, monotonicMs, load)
      : [];
    for (const entry of keys) this.#propose(entry);
    // Only shard 0 removes expired users. The other shards copy its users.
    if (this.replica.machine.shards.isSecondary) return;
    const expired = this.#userExpiry.tick(users.nextExpiryMs, nowMs, monotonicMs);
    if (expired !== null) this.#propose(expired);
  }

  /** See `ReplicaContext.append`. */
  append(batch: Buffer): Index | null {
    const result = this.#propose(batch);
    return result.accepted ? result.index : null;
  }

  /** Appends a batch of client writes. */
  #append(batch: Buffer, writes: number, origin: NodeId): ProposeResult {
    const { core, eviction, limits } = this.replica;
    const { length } = batch;
    if (!this.#capacity.isFor(writes, length)) {
      return { accepted: false, reason: "overloaded", leader: core.leader() };
    }
    stampMemoryCeiling(batch, writeCeiling(eviction.limits.own, limits.memory));
    const result = core.propose(batch);
    if (!result.accepted) return result;
    this.#capacity.appended(result.index, writes, batch.length);
    this.#commitPush.appended(origin);
    return result;
  }

  #propose(bytes: Buffer): ProposeResult {
    stamp(bytes, { timeMs: this.replica.clock.nowMs(), seed: 0 });
    // No client waits for this entry. If it is refused, the next cycle proposes it again.
    return this.replica.core.propose(bytes);
  }

  #seed(): number {
    return Math.floor(this.replica.ports.random() * 0x100000000);
  }
}

function keyOf(id: NodeId): string {
  return uuidBytes(id).toString("latin1");
}
