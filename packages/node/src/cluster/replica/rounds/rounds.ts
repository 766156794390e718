/**
 * One round of the replica: a pass over all requests, messages, disk completions and ticks that have arrived since the
 * previous one.
 */
import type { Ready, RoleChange, HardState } from "@ferrite/raft";
import type { ReplicaComponents } from "../components.ts";
import type { PeerPayload } from "../transport.ts";
import type { ApplyBudget } from "../writes/apply-queue.ts";
import { ReadyWrites } from "../writes/ready-writes.ts";
import { ReplicaPart } from "../context/context.ts";

/** How long a round may apply entries before it yields to the event loop. */
const APPLY_MS_MAX = 2;

export class Rounds extends ReplicaPart<ReplicaComponents> {
  readonly #writes: ReadyWrites;
  readonly #budget: ApplyBudget;

  constructor(replica: ReplicaComponents, hardState: HardState) {
    super(replica);
    this.#budget = {
      recordsMax: replica.limits.applyRecordsPerRound,
      msMax: APPLY_MS_MAX,
      monotonicMs: () => replica.monotonicMs(),
    };
    this.#writes = new ReadyWrites(replica.diskWatch, hardState, {
      written: (entries) => {
        for (const entry of entries) replica.snapshots.logGrew(entry.data.length);
        replica.blockedWrites.foresee(entries);
      },
      durable: (messages, last) => {
        if (replica.service.isStopped) return;
        replica.outgoing.release(messages);
        if (last !== undefined) replica.core.persisted({ index: last.index, term: last.term });
        replica.leaseGrants.progressed();
        // Usually this only releases an acknowledgement, which the link sends without a round.
        if (replica.core.hasReady() || !replica.copies.isIdle) replica.plan();
      },
    });
  }

  run(): void {
    const replica = this.replica;
    const { proposals, entries, reads, core, applied, snapshots, checks } = replica;
    const nowMs = replica.monotonicMs();
    proposals.pump(entries.sendOwn, nowMs);
    if (reads.isGathering && core.leader() !== null) {
      reads.pump((requestId) => core.readIndex(requestId), nowMs);
    }
    entries.sendCommitToWaiting();
    while (core.hasReady()) this.#carryOut(core.ready());
    // Flush first, so that peers store new entries while this node applies. Applying a batch can take as long as their disk writes.
    replica.ports.transport.flush();
    const isPaused = this.#apply(nowMs);
    replica.retention.trimCache(replica.machine.appliedIndex);
    replica.outgoing.releaseHeld();
    reads.serve(replica.machine.appliedIndex);
    if (replica.busy.isRecent(nowMs)) this.#confirmUsersAhead();
    replica.copies.check();
    let looksAgain = false;
    if (core.role() === "leader") {
      replica.tiering?.compactor.work();
      replica.eviction.work();
      looksAgain = entries.work();
    }
    replica.tiering?.work();
    replica.access.work();
    replica.leaseGrants.revokeIfNeeded();
    // The commit index is not pushed at once, because the clients that get replies now will write again and their append carries it.
    looksAgain = entries.sendCommit() || proposals.hasGathered(nowMs) || looksAgain;
    while (core.hasReady()) this.#carryOut(core.ready());
    replica.ports.transport.flush();
    replica.ports.events.roundDone();
    for (const { data } of core.takeReleased()) replica.pool.release(data);
    // During a pause, snapshots and state checks must wait too, because they would finish a partly applied entry. The
    // next tick plans a round.
    if (isPaused && applied.hasWork) return;
    snapshots.work();
    checks.work();
    const runnable = applied.hasWork || snapshots.isRunnable || checks.isRunnable;
    if (runnable || looksAgain) replica.plan();
  }

  /** Returns true while apply is paused after a slow command. */
  #apply(nowMs: number): boolean {
    const { applied, busy } = this.replica;
    if (busy.pausesApply(nowMs)) return true;
    if (this.replica.ports.events.isSendingBehind?.() === true) return false;
    if (applied.hasWork) busy.commandBegins();
    applied.applyWithin(this.#budget);
    const endMs = this.replica.monotonicMs();
    busy.applied(nowMs, endMs);
    return busy.pausesApply(endMs);
  }

  /**
   * Slow writes delay the read index that confirms that the ACL users are current. It need not be applied if no entry
   * up to it can change them.
   */
  #confirmUsersAhead(): void {
    const { applied, reads, access } = this.replica;
    const { awaitedConfirmation } = access;
    if (awaitedConfirmation === null) return;
    reads.serveAhead(awaitedConfirmation, (index) => applied.keepsUsersThrough(index));
  }

  /** Replies to a heartbeat or acknowledgement without a round. Returns false if a round is needed anyway. */
  answer(): boolean {
    const { core, isRoundPlanned } = this.replica;
    if (isRoundPlanned) return false;
    let isOver = true;
    while (core.hasReady()) {
      const ready = core.ready();
      isOver &&= hasMessagesOnly(ready);
      this.#carryOut(ready);
    }
    this.replica.ports.transport.flush();
    return isOver;
  }

  #carryOut(ready: Ready): void {
    const { outgoing, applied, reads, snapshots } = this.replica;
    if (ready.roleChange !== null) this.#changeRole(ready.roleChange);
    for (const message of ready.messages) outgoing.message(message);
    // Waking the log thread can preempt this one, and the followers' path to the commit is longer than the local disk's.
    if (ready.entries.length > 0 && ready.messages.length > 0) this.replica.ports.transport.flush();
    this.#writes.persist(ready);
    this.replica.tiering?.upcoming.add(ready.entries);
    applied.push(ready.committed);
    for (const read of ready.reads) reads.confirmed(read);
    for (const requestId of ready.readsFailed) reads.failed(requestId);
    for (const chunk of ready.snapshotChunks) snapshots.receive(chunk);
    for (const wanted of ready.snapshotsWanted) snapshots.provide(wanted);
    for (const wanted of ready.entriesWanted) this.replica.stored.provide(wanted);
  }

  #changeRole(change: RoleChange): void {
    const replica = this.replica;
    replica.clock.lead(change.role === "leader");
    replica.entries.leaderChanged();
    replica.copies.leaderChanged();
    replica.eviction.leaderChanged();
    replica.tiering?.compactor.leaderChanged();
    replica.snapshots.sources.leaderChanged();
    replica.leadership.tick();
    replica.access.leaderChanged();
    replica.leaseGrants.slowHolders.reset();
    if (change.leader !== null) {
      replica.service.leaderHeard();
      replica.proposals.sendAllAgain();
    }
    replica.ports.events.roleChanged(change);
    replica.plan();
  }
}

/** Heartbeats are most of what an idle node receives, and an acknowledgement often arrives after its quorum is complete. */
export function rarelyNeedsRound(payload: PeerPayload): boolean {
  if (payload.kind !== "raft") return false;
  const { kind } = payload.message;
  return kind === "heartbeat" || kind === "heartbeatResponse" || kind === "appendResponse";
}

function hasMessagesOnly(ready: Ready): boolean {
  return (
    ready.hardState === null &&
    ready.roleChange === null &&
    ready.entries.length === 0 &&
    ready.messagesAfterPersist.length === 0 &&
    ready.committed.length === 0 &&
    ready.reads.length === 0 &&
    ready.readsFailed.length === 0 &&
    ready.snapshotChunks.length === 0 &&
    ready.entriesWanted.length === 0 &&
    ready.snapshotsWanted.length === 0
  );
}
