/** Applies the committed entries to the state machine, and replaces the state when a snapshot is installed. */
import type { Entry, Index, SnapshotMeta } from "@ferrite/raft";
import type { LogWriter } from "@ferrite/storage";
import { ApplyQueue, type ApplyBudget } from "./apply-queue.ts";
import type { BatchReader } from "../../../engine/state-machine/batch.ts";
import type { Proposals } from "./proposals.ts";
import type { SessionVerdict } from "../../../engine/state-machine/sessions.ts";
import type { ApplyListener } from "../../../engine/state-machine/apply-listener.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { WriteClient } from "../../../engine/state-machine/write-client.ts";
import type { ReplicaContext } from "../context/context.ts";
import type { UsersAccess } from "../users/users-access.ts";
import type { BlockedWrites } from "../blocking/blocked-writes.ts";
import type { StateChecks } from "../checks/state-checks.ts";
import type { ReplicatedShards } from "../metadata/replicated-shards.ts";
import type { ReadRunner } from "../reads/read-runner.ts";
import type { ReplicatedMembers } from "../members/replicated-members.ts";
import type { Tiering } from "../tiering/tiering.ts";

interface ApplyContext extends ReplicaContext {
  readonly proposals: Proposals;
  readonly tiering: Tiering | undefined;
  readonly diskWatch: LogWriter;
  readonly access: UsersAccess;
  readonly members: ReplicatedMembers;
  readonly shards: ReplicatedShards;
  readonly checks: StateChecks;
  readonly blockedWrites: BlockedWrites;
  readonly readRunner: ReadRunner;
}

export class AppliedState extends ApplyQueue {
  readonly #replica: ApplyContext;
  readonly #listener: ApplyListener;
  /** The index of this process's newest write applied in this round, or 0. */
  #ownIndex = 0;

  constructor(replica: ApplyContext) {
    const { events, safeMode } = replica.ports;
    const gate = replica.tiering?.gate;
    super(safeMode, gate);
    this.#replica = replica;

    this.#listener = {
      awaitsValues: gate !== undefined,
      diskWait: gate?.wait,
      batch: (reader, verdict) => this.#batchComesUp(reader, verdict),
      commandThrew: (name, error) => {
        events.commandThrew(name, error);
        replica.checks.doubt();
      },
      expired: (count) => events.keysExpired(count),
      removing: (cause) => events.removing?.(cause),
      evicted: (count) => events.keysEvicted?.(count),
      userRuns: (userId) => events.userRuns?.(userId),
      usersChanged: (change, index) => replica.access.changed(change, index),
      stateWrite: (words, origin, index) => replica.checks.applied(words, origin, index),
      membersChanged: () => replica.members.changed(),
      waiting: replica.blockedWrites,
    };
  }

  get hasWork(): boolean {
    return !this.isEmpty && !this.isHeld;
  }

  override push(committed: readonly Entry[]): void {
    // If the keys were dropped, the snapshot that is loading contains these entries.
    if (!this.#replica.service.lacksKeys) super.push(committed);
  }

  /** Applies committed entries within the budget. The rest waits for the next round. */
  applyWithin(budget: ApplyBudget): void {
    this.apply(this.#replica.machine, this.#listener, budget);
    this.#notify();
  }

  /** True while an entry is partly applied, so that the state corresponds to no index. */
  get isWithinEntry(): boolean {
    return this.isApplying || this.#replica.machine.isWithinEntry;
  }

  /** The highest index whose effects a client may have seen. */
  get reachedIndex(): Index {
    return this.#replica.machine.appliedIndex + (this.isWithinEntry ? 1 : 0);
  }

  /**
   * Finishes a partly applied entry, so that the state corresponds to an index. Never call this while a client's command runs, because it
   * replies to other clients, whose next commands then run. An entry that awaits a cold value stays unfinished.
   */
  finishEntry(): void {
    if (!this.isWithinEntry) return;
    this.finish(this.#replica.machine, this.#listener);
    if (this.isWithinEntry) return;
    this.#notify();
    // Replies are flushed only at the end of a round.
    this.#replica.plan();
  }

  /** Like `finishEntry`, for a state that is about to be replaced or dropped. */
  endEntry(): void {
    // The gate would throw again if it has just stopped the node because of a lost value.
    if (this.#replica.machine.awaited === null) this.finishEntry();
    if (this.#replica.machine.awaited !== null) this.#replica.machine.abandonEntry();
  }

  #notify(): void {
    const { core, clock } = this.#replica;
    clock.applied(this.#replica.machine.timeMs);
    if (this.#replica.machine.appliedIndex > 0) core.applied(this.#replica.machine.appliedIndex);
    if (this.#ownIndex > 0) core.ownEntryCommitted(this.#ownIndex);
    this.#ownIndex = 0;
    this.#replica.shards.stateAdvanced();
  }

  /** Frees the keys, between two entries, for a durable received snapshot. Nothing is read or applied until it is adopted. */
  dropKeys(): void {
    const { keyspace, changes } = this.#replica.machine;
    this.#replica.service.lacksKeys = true;
    this.clear();
    keyspace.clear();
    changes.changeListener?.stateReplaced();
  }

  /** Replaces the state and the log with a received snapshot that is durable and restored. */
  adopt(meta: SnapshotMeta, machine: StateMachine): void {
    if (meta.index <= this.#replica.machine.appliedIndex) return;
    const { diskWatch, service } = this.#replica;
    diskWatch.reset({ index: meta.index, term: meta.term }, () => {
      if (!service.isStopped) this.#replace(meta, machine);
    });
  }

  #replace(meta: SnapshotMeta, machine: StateMachine): void {
    const { clock, core, ports, proposals } = this.#replica;
    // Only the old state can reply to the clients of a partly applied entry.
    this.endEntry();
    const { changes, settings } = this.#replica.machine;
    this.#replica.machine = machine;
    this.#replica.service.lacksKeys = false;
    this.clear();
    this.#replica.readRunner.machine = machine;
    // The listeners for key changes and settings, and the blocked reads, carry over.
    machine.changes.replace(changes);
    machine.settings.onChanged = settings.onChanged;
    machine.settings.onChanged();
    this.#replica.access.changed(null, meta.index);
    this.#replica.members.changed();
    clock.applied(machine.timeMs);
    core.snapshotInstalled(meta);
    // This node's writes that the snapshot covers will never reach apply.
    const { incarnation } = proposals;
    proposals.jumpTo(machine.sessions.sequenceOf(this.#replica.ownKey, incarnation));
    this.#replica.blockedWrites.stateReplaced();
    changes.reads?.serve(null);
    this.#replica.shards.stateAdvanced();
    ports.events.snapshotInstalled(meta);
    this.#replica.plan();
  }

  #batchComesUp(reader: BatchReader, verdict: SessionVerdict): readonly WriteClient[] | null {
    const { proposals, service } = this.#replica;
    if (reader.originKey !== this.#replica.ownKey) return null;
    if (verdict === "next") {
      const clients = proposals.take(reader.incarnation, reader.sequence);
      // A write of this process follows everything acknowledged before it, so applying one proves that the node has caught up.
      if (clients !== null) {
        service.isCaughtUp = true;
        this.#ownIndex = this.#replica.machine.appliedIndex + 1;
      }
      return clients;
    }
    if (verdict === "gap") proposals.misplaced();
    return null;
  }
}
