/**
 * One round of the replica: a pass over all requests, messages, disk completions and ticks that have arrived since the
 * previous one.
 */
import type { Ready, RoleChange } from "@ferrite/raft";
import type { ReplicaPorts } from "../options.ts";
import type { ReplicaParts } from "../components.ts";
import type { PeerPayload } from "../transport.ts";
import type { ApplyBudget } from "../writes/apply-queue.ts";

/** How long a round may apply entries before it yields to the event loop. */
const APPLY_MS_MAX = 2;

export class RoundWork {
  readonly #parts: ReplicaParts;
  readonly #ports: ReplicaPorts;
  readonly #budget: ApplyBudget;

  /** `recordsMax` is the approximate limit on records applied per round. */
  constructor(parts: ReplicaParts, ports: ReplicaPorts, recordsMax: number) {
    this.#parts = parts;
    this.#ports = ports;
    const { clock } = ports;
    this.#budget = { recordsMax, msMax: APPLY_MS_MAX, monotonicMs: () => clock.monotonicMs() };
  }

  run(): void {
    const {
      proposals,
      entries,
      reads,
      core,
      applied,
      snapshots,
      copies,
      access,
      checks,
      eviction,
    } = this.#parts;
    const nowMs = this.#ports.clock.monotonicMs();
    proposals.pump(entries.sendOwn, nowMs);
    if (reads.isGathering && core.leader() !== null) {
      reads.pump((requestId) => core.readIndex(requestId), nowMs);
    }
    entries.sendCommitToWaiting();
    while (core.hasReady()) this.#carryOut(core.ready());
    // Flush first, so that peers store new entries while this node applies. Applying a batch can take as long as their disk writes.
    this.#ports.transport.flush();
    const isPaused = this.#apply(nowMs);
    this.#parts.retention.trimCache(applied.machine.appliedIndex);
    this.#parts.outgoing.releaseHeld();
    reads.serve(applied.machine.appliedIndex);
    if (this.#parts.busy.isRecent(nowMs)) this.#confirmUsersAhead();
    copies.check();
    let looksAgain = false;
    if (core.role() === "leader") {
      this.#parts.tiering?.compactor.work();
      eviction.work();
      looksAgain = entries.work();
    }
    this.#parts.tiering?.work();
    access.work();
    this.#parts.leaseGrants.revokeIfNeeded();
    // The commit index is not pushed at once, because the clients that get replies now will write again and their append carries it.
    looksAgain = entries.sendCommit() || proposals.hasGathered(nowMs) || looksAgain;
    while (core.hasReady()) this.#carryOut(core.ready());
    this.#ports.transport.flush();
    this.#ports.events.roundDone();
    for (const { data } of core.takeReleased()) this.#parts.pool.release(data);
    // During a pause, snapshots and state checks must wait too, because they would finish a partly applied entry. The
    // next tick plans a round.
    if (isPaused && applied.hasWork) return;
    snapshots.work();
    checks.work();
    const runnable = applied.hasWork || snapshots.isRunnable || checks.isRunnable;
    if (runnable || looksAgain) this.#parts.rounds.plan();
  }

  /** Returns true while apply is paused after a slow command. */
  #apply(nowMs: number): boolean {
    const { applied, busy } = this.#parts;
    if (busy.pausesApply(nowMs)) return true;
    if (this.#ports.events.isSendingBehind?.() === true) return false;
    if (applied.hasWork) busy.commandBegins();
    applied.apply(this.#budget);
    const endMs = this.#ports.clock.monotonicMs();
    busy.applied(nowMs, endMs);
    return busy.pausesApply(endMs);
  }

  /**
   * Slow writes delay the read index that confirms that the ACL users are current. It need not be applied if no entry
   * up to it can change them.
   */
  #confirmUsersAhead(): void {
    const { applied, reads, access } = this.#parts;
    const { awaitedConfirmation } = access;
    if (awaitedConfirmation === null) return;
    reads.serveAhead(awaitedConfirmation, (index) => applied.keepsUsersThrough(index));
  }

  /** Replies to a heartbeat or acknowledgement without a round. Returns false if a round is needed anyway. */
  answer(): boolean {
    const { core, rounds } = this.#parts;
    if (rounds.isPlanned) return false;
    let isOver = true;
    while (core.hasReady()) {
      const ready = core.ready();
      isOver &&= hasMessagesOnly(ready);
      this.#carryOut(ready);
    }
    this.#ports.transport.flush();
    return isOver;
  }

  #carryOut(ready: Ready): void {
    const { outgoing, writes, applied, reads, snapshots } = this.#parts;
    if (ready.roleChange !== null) this.#changeRole(ready.roleChange);
    for (const message of ready.messages) outgoing.message(message);
    // Waking the log thread can preempt this one, and the followers' path to the commit is longer than the local disk's.
    if (ready.entries.length > 0 && ready.messages.length > 0) this.#ports.transport.flush();
    writes.persist(ready);
    this.#parts.tiering?.upcoming.add(ready.entries);
    applied.push(ready.committed);
    for (const read of ready.reads) reads.confirmed(read);
    for (const requestId of ready.readsFailed) reads.failed(requestId);
    for (const chunk of ready.snapshotChunks) snapshots.receive(chunk);
    for (const wanted of ready.snapshotsWanted) snapshots.provide(wanted);
    for (const wanted of ready.entriesWanted) this.#parts.stored.provide(wanted);
  }

  #changeRole(change: RoleChange): void {
    const {
      clock,
      entries,
      copies,
      eviction,
      snapshots,
      leadership,
      access,
      service,
      proposals,
      rounds,
    } = this.#parts;
    clock.lead(change.role === "leader");
    entries.leaderChanged();
    copies.leaderChanged();
    eviction.leaderChanged();
    this.#parts.tiering?.compactor.leaderChanged();
    snapshots.leaderChanged();
    leadership.leaderChanged();
    access.leaderChanged();
    this.#parts.slowHolders.reset();
    if (change.leader !== null) {
      service.leaderHeard();
      proposals.sendAllAgain();
    }
    this.#ports.events.roleChanged(change);
    rounds.plan();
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
