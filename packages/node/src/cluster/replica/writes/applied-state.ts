/** Owns the current state machine and the queue of committed entries, and replaces the state when a snapshot is installed. */
import type { Entry, Index, NodeId, RaftCoreApi, SnapshotMeta } from "@ferrite/raft";
import type { LogWriter } from "@ferrite/storage";
import type { UsersChange } from "@ferrite/acl";
import { ApplyQueue, type ApplyBudget } from "./apply-queue.ts";
import type { BatchReader } from "../../../engine/state-machine/batch.ts";
import type { LogicalClock } from "../clocks/logical-clock.ts";
import type { ReplicaEvents } from "../options.ts";
import type { Proposals } from "./proposals.ts";
import type { ServiceState } from "../context/service-state.ts";
import type { SessionVerdict } from "../../../engine/state-machine/sessions.ts";
import type { ApplyListener } from "../../../engine/state-machine/apply-listener.ts";
import type { WaitingListener } from "../../../engine/state-machine/waiting-listener.ts";
import type { AwaitedReads, KeyChangeListener } from "../../../engine/state-machine/key-changes.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { WriteClient } from "../../../engine/state-machine/write-client.ts";
import type { EntryGate } from "../tiering/entry-gate.ts";
import type { SafeMode } from "../safe-mode/safe-mode.ts";

export interface AppliedStatePorts {
  readonly core: RaftCoreApi;
  readonly clock: LogicalClock;
  readonly proposals: Proposals;
  readonly service: ServiceState;
  readonly safeMode: SafeMode | undefined;
  readonly gate: EntryGate | undefined;
  readonly log: LogWriter;
  readonly events: ReplicaEvents;
  /** This node's ID in the form in which batches name their origin. */
  ownKey(): string;
  /** The users have changed. `change` is null if a snapshot has replaced the state. */
  usersChanged(change: UsersChange | null, index: number): void;
  /** The members have changed, or were replaced by a snapshot's. */
  membersChanged(): void;
  /** Entries were applied, or a snapshot was installed. Apply is not running. */
  stateAdvanced(): void;
  /** A state comparison starts, or a node reports its hash. */
  stateWrite(words: readonly string[], origin: NodeId, index: Index): void;
  /** A command has thrown in apply, possibly on this node only. */
  doubtState(): void;
  /** This node's blocked clients. */
  /** See ApplyListener. */
  awaitsMessage(originKey: string): void;
  readonly waiting: WaitingListener & { stateReplaced(): void };
  /** A new state machine has replaced the old one. */
  keyspaceReplaced(): void;
  /** Schedules a round: one pass of the replica's loop over all pending input. */
  plan(): void;
}

export class AppliedState {
  readonly #ports: AppliedStatePorts;
  readonly #queue: ApplyQueue;
  readonly #listener: ApplyListener;
  #machine: StateMachine;
  /** The index of this process's newest write applied in this round, or 0. */
  #ownIndex = 0;

  constructor(machine: StateMachine, ports: AppliedStatePorts) {
    this.#machine = machine;
    this.#ports = ports;
    this.#queue = new ApplyQueue(ports.safeMode, ports.gate);
    this.#listener = {
      awaitsValues: ports.gate !== undefined,
      diskWait: ports.gate?.wait,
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
      awaitsMessage: (originKey) => ports.awaitsMessage(originKey),
    };
  }

  get machine(): StateMachine {
    return this.#machine;
  }

  /** The listener carries over to later state machines. */
  set keyChangeListener(changeListener: KeyChangeListener) {
    this.#machine.changes.changeListener = changeListener;
  }

  /** The blocked reads carry over to later state machines. */
  set awaitedReads(reads: AwaitedReads) {
    this.#machine.changes.reads = reads;
  }

  get hasWork(): boolean {
    return !this.#queue.isEmpty && !this.#queue.isHeld;
  }

  /** The data size of the unapplied entries. */
  get waitingBytes(): number {
    return this.#queue.waitingBytes;
  }

  /** See ApplyQueue. */
  keepsUsersThrough(index: Index): boolean {
    return this.#queue.keepsUsersThrough(index);
  }

  push(committed: readonly Entry[]): void {
    // If the keys were dropped, the snapshot that is loading contains these entries.
    if (!this.lacksKeys) this.#queue.push(committed);
  }

  /** Applies committed entries within the budget. The rest waits for the next round. */
  apply(budget: ApplyBudget): void {
    this.#queue.apply(this.#machine, this.#listener, budget);
    this.#notify();
  }

  /** True while an entry is partly applied, so that the state corresponds to no index. */
  get isWithinEntry(): boolean {
    return this.#queue.isApplying || this.#machine.isWithinEntry;
  }

  /** The highest index whose effects a client may have seen. */
  get reachedIndex(): Index {
    return this.#machine.appliedIndex + (this.isWithinEntry ? 1 : 0);
  }

  /**
   * Finishes a partly applied entry, so that the state corresponds to an index. Never call this while a client's command runs, because it
   * replies to other clients, whose next commands then run. An entry that awaits a cold value stays unfinished.
   */
  finishEntry(): void {
    if (!this.isWithinEntry) return;
    this.#queue.finish(this.#machine, this.#listener);
    if (this.isWithinEntry) return;
    this.#notify();
    // Replies are flushed only at the end of a round.
    this.#ports.plan();
  }

  /** Like `finishEntry`, for a state that is about to be replaced or dropped. */
  endEntry(): void {
    // The gate would throw again if it has just stopped the node because of a lost value.
    if (this.#machine.awaited === null) this.finishEntry();
    if (this.#machine.awaited !== null) this.#machine.abandonEntry();
  }

  #notify(): void {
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

  /** Frees the keys, between two entries, for a durable received snapshot. Nothing is read or applied until it is adopted. */
  dropKeys(): void {
    const { keyspace, changes } = this.#machine;
    this.#ports.service.lacksKeys = true;
    this.#queue.clear();
    keyspace.clear();
    changes.changeListener?.stateReplaced();
  }

  /** Replaces the state and the log with a received snapshot that is durable and restored. */
  adopt(meta: SnapshotMeta, machine: StateMachine): void {
    if (meta.index <= this.#machine.appliedIndex) return;
    const { log, service } = this.#ports;
    log.reset({ index: meta.index, term: meta.term }, () => {
      if (!service.isStopped) this.#replace(meta, machine);
    });
  }

  #replace(meta: SnapshotMeta, machine: StateMachine): void {
    const { clock, core, events, proposals } = this.#ports;
    // Only the old state can reply to the clients of a partly applied entry.
    this.endEntry();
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
    // This node's writes that the snapshot covers will never reach apply.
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
      // A write of this process follows everything acknowledged before it, so applying one proves that the node has caught up.
      if (clients !== null) {
        service.isCaughtUp = true;
        this.#ownIndex = this.#machine.appliedIndex + 1;
      }
      return clients;
    }
    if (verdict === "gap") proposals.misplaced();
    return null;
  }
}
