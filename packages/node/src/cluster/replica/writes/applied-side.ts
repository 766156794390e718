/**
 * The applied side of a replica: the state machine that serves, what waits to be applied to it, and how a received snapshot takes
 * its place.
 */
import type { Entry, Index, NodeId, RaftCoreApi, SnapshotMeta } from "@ferrite/raft";
import type { LogWriter } from "@ferrite/storage";
import type { UsersChange } from "@ferrite/acl";
import { ApplyQueue, type ApplyBudget } from "./apply-queue.ts";
import type { BatchReader } from "../../../engine/state-machine/batch.ts";
import type { LogicalClock } from "../logical-clock.ts";
import type { ReplicaEvents } from "../options.ts";
import type { Proposals } from "./proposals.ts";
import type { ServiceState } from "../service-state.ts";
import type { SessionVerdict } from "../../../engine/state-machine/sessions.ts";
import type { ApplyListener } from "../../../engine/state-machine/apply-listener.ts";
import type { WaitingListener } from "../../../engine/state-machine/waiting-listener.ts";
import type { AwaitedReads, KeyHearer } from "../../../engine/state-machine/key-changes.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { WriteClient } from "../../../engine/state-machine/write-client.ts";
import type { SafeMode } from "../safe-mode/safe-mode.ts";

export interface AppliedSidePorts {
  readonly core: RaftCoreApi;
  readonly clock: LogicalClock;
  readonly proposals: Proposals;
  readonly service: ServiceState;
  readonly safeMode: SafeMode | undefined;
  readonly log: LogWriter;
  readonly events: ReplicaEvents;
  /** This node's batches bear it as their origin. */
  ownKey(): string;
  /** The users have changed; null: by a snapshot that took the place of the state. */
  usersChanged(change: UsersChange | null, index: number): void;
  /** The members have changed, or were replaced by a snapshot's. */
  membersChanged(): void;
  /** Entries were applied, or a snapshot was installed. Apply is not running. */
  stateAdvanced(): void;
  /** A comparison of states begins, or a node says what its state was. */
  stateWrite(words: readonly string[], origin: NodeId, index: Index): void;
  /** Something went wrong in apply, perhaps on this node alone. */
  doubtState(): void;
  /** Who of this node waits for keys. */
  readonly waiting: WaitingListener & { stateReplaced(): void };
  /** Another state machine serves from now on. */
  keyspaceReplaced(): void;
  /** A round is to follow: something has come up. */
  plan(): void;
}

export class AppliedSide {
  readonly #ports: AppliedSidePorts;
  readonly #queue: ApplyQueue;
  readonly #listener: ApplyListener;
  #machine: StateMachine;
  /** Where the newest write of this process stands that came up in this round; 0 without one. */
  #ownIndex = 0;

  constructor(machine: StateMachine, ports: AppliedSidePorts) {
    this.#machine = machine;
    this.#ports = ports;
    this.#queue = new ApplyQueue(ports.safeMode);
    this.#listener = {
      batch: (reader, verdict) => this.#batchComesUp(reader, verdict),
      commandThrew: (name, error) => {
        ports.events.commandThrew(name, error);
        ports.doubtState();
      },
      expired: (count) => ports.events.keysExpired(count),
      removing: (cause) => ports.events.removing?.(cause),
      evicted: (count) => ports.events.keysEvicted?.(count),
      usersChanged: (change, index) => ports.usersChanged(change, index),
      stateWrite: (words, origin, index) => ports.stateWrite(words, origin, index),
      membersChanged: () => ports.membersChanged(),
      waiting: ports.waiting,
    };
  }

  get machine(): StateMachine {
    return this.#machine;
  }

  /** Is told of keys that change from now on, whatever state serves. */
  set keyHearer(hearer: KeyHearer) {
    this.#machine.changes.hearer = hearer;
  }

  /** Answers those who wait to read, whatever state serves. */
  set awaitedReads(reads: AwaitedReads) {
    this.#machine.changes.reads = reads;
  }

  /** Something waits to be applied. */
  get hasWork(): boolean {
    return !this.#queue.isEmpty && !this.#queue.isHeld;
  }

  /** Of its data. */
  get waitingBytes(): number {
    return this.#queue.waitingBytes;
  }

  /** See ApplyQueue. */
  keepsUsersThrough(index: Index): boolean {
    return this.#queue.keepsUsersThrough(index);
  }

  push(committed: readonly Entry[]): void {
    // The snapshot has them.
    if (!this.lacksKeys) this.#queue.push(committed);
  }

  /** Applies what is committed, as far as the budget goes; the rest comes in the next round. */
  apply(budget: ApplyBudget): void {
    this.#queue.apply(this.#machine, this.#listener, budget);
    this.#tell();
  }

  /** An entry has begun and is not over: the state belongs to no index. */
  get isWithinEntry(): boolean {
    return this.#queue.isApplying || this.#machine.isWithinEntry;
  }

  /** The latest entry by which somebody may have been answered. */
  get reachedIndex(): Index {
    return this.#machine.appliedIndex + (this.isWithinEntry ? 1 : 0);
  }

  /**
   * Applies the rest of an entry that has begun, so that the state is that of an index. Never while a client's command runs: others are
   * answered, and go on with what they have sent.
   */
  finishEntry(): void {
    if (!this.isWithinEntry) return;
    this.#queue.finish(this.#machine, this.#listener);
    if (this.isWithinEntry) return;
    this.#tell();
    // Who was answered gets it at the end of a round.
    this.#ports.plan();
  }

  #tell(): void {
    const { core, clock } = this.#ports;
    clock.applied(this.#machine.timeMs);
    if (this.#machine.appliedIndex > 0) core.applied(this.#machine.appliedIndex);
    if (this.#ownIndex > 0) core.ownEntryCommitted(this.#ownIndex);
    this.#ownIndex = 0;
    this.#ports.stateAdvanced();
  }

  /** See ServiceState. */
  get lacksKeys(): boolean {
    return this.#ports.service.lacksKeys;
  }

  /** Between two entries, for a received snapshot that is durable. Nothing is read or applied until that one is adopted. */
  dropKeys(): void {
    const { keyspace, changes } = this.#machine;
    this.#ports.service.lacksKeys = true;
    this.#queue.clear();
    keyspace.clear();
    changes.hearer?.stateReplaced();
  }

  /** A received snapshot is durable and restored: it takes the place of the state and of the log. */
  adopt(meta: SnapshotMeta, machine: StateMachine): void {
    if (meta.index <= this.#machine.appliedIndex) return;
    const { log, service } = this.#ports;
    log.reset({ index: meta.index, term: meta.term }, () => {
      if (!service.isStopped) this.#replace(meta, machine);
    });
  }

  #replace(meta: SnapshotMeta, machine: StateMachine): void {
    const { clock, core, events, proposals } = this.#ports;
    // Its clients are answered by this state only.
    this.finishEntry();
    const { changes } = this.#machine;
    this.#machine = machine;
    this.#ports.service.lacksKeys = false;
    this.#queue.clear();
    this.#ports.keyspaceReplaced();
    machine.changes.replace(changes);
    this.#ports.usersChanged(null, meta.index);
    this.#ports.membersChanged();
    clock.applied(machine.timeMs);
    core.snapshotInstalled(meta);
    // Own writes that ran before the snapshot was taken do not come up in apply any more.
    const { incarnation } = proposals;
    proposals.jumpTo(machine.sessions.sequenceOf(this.#ports.ownKey(), incarnation));
    this.#ports.waiting.stateReplaced();
    changes.reads?.serve(null);
    this.#ports.stateAdvanced();
    events.snapshotInstalled(meta);
    this.#ports.plan();
  }

  #batchComesUp(reader: BatchReader, verdict: SessionVerdict): readonly WriteClient[] | null {
    const { proposals, service } = this.#ports;
    if (reader.originKey !== this.#ports.ownKey()) return null;
    if (verdict === "next") {
      const clients = proposals.take(reader.incarnation, reader.sequence);
      // A write of this process comes behind everything that was acknowledged before it.
      if (clients !== null) {
        service.isCaughtUp = true;
        // Of the entry that is being applied.
        this.#ownIndex = this.#machine.appliedIndex + 1;
      }
      return clients;
    }
    if (verdict === "gap") proposals.misplaced();
    return null;
  }
}
