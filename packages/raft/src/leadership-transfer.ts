/**
 * Leadership transfer (thesis, section 3.10). The leader rejects proposals, brings the target up to date, and sends it TimeoutNow.
 * After an election timeout, it abandons the transfer and resumes normal operation.
 */
import { priorityOf } from "./priorities.ts";
import type { Progress } from "./progress.ts";
import type { Replicator } from "./replicator.ts";
import type { RaftState } from "./state.ts";
import type { NodeId } from "./types.ts";

export class LeadershipTransfer {
  readonly #state: RaftState;
  readonly #replicator: Replicator;
  #target: NodeId | null = null;
  #elapsedTicks = 0;
  #hasAsked = false;

  constructor(state: RaftState, replicator: Replicator) {
    this.#state = state;
    this.#replicator = replicator;
  }

  get target(): NodeId | null {
    return this.#target;
  }

  /**
   * Whether TimeoutNow was sent in this term. The message cannot be revoked and may arrive late, and in the resulting
   * election followers vote even if they promised not to for the leader's lease (lease.ts).
   */
  get hasAsked(): boolean {
    return this.#hasAsked;
  }

  /** Returns false if there is no eligible target. The target must be another voter that was heard from recently. */
  begin(target: NodeId | undefined): boolean {
    const chosen = target ?? this.mostCaughtUp();
    if (chosen === null || !this.canTakeOver(chosen)) {
      return false;
    }
    if (this.#target !== chosen) {
      this.#target = chosen;
      this.#elapsedTicks = 0;
      this.#replicator.expedite(chosen);
      this.proceed(chosen);
    }
    return true;
  }

  /** Returns false if no transfer was in progress. */
  cancel(): boolean {
    const wasUnderWay = this.#target !== null;
    this.#target = null;
    return wasUnderWay;
  }

  tick(): void {
    if (this.#target === null) {
      return;
    }
    this.#elapsedTicks += 1;
    if (this.#elapsedTicks >= this.#state.options.electionTimeoutTicks) {
      this.#target = null;
    }
  }

  /** Sends TimeoutNow if `peer` is the target and has the full log. Each response from it repeats this, as the message may be lost. */
  proceed(peer: NodeId): void {
    if (this.#target !== peer) {
      return;
    }
    if (!this.#canBeLeader(peer)) {
      this.#target = null;
      return;
    }
    if (this.#replicator.get(peer)?.matchIndex === this.#state.log.lastIndex) {
      this.sendTimeoutNow(peer);
    }
  }

  sendTimeoutNow(to: NodeId): void {
    // Followers that share the lease serve reads on the assumption that no election happens, so wait until none is
    // left.
    if (this.#state.leaseHolders.size > 0) {
      return;
    }
    const { outbox, id, term } = this.#state;
    this.#hasAsked = true;
    outbox.send({ kind: "timeoutNow", from: id, to, term });
  }

  /** Whether `peer` is another voter that was heard from recently. */
  canTakeOver(peer: NodeId): boolean {
    const progress = this.#replicator.get(peer);
    return progress !== undefined && this.#canBeLeader(peer) && this.#replicator.isActive(progress);
  }

  /**
   * The active voter with the longest log. Ties go to the highest priority, then the lowest ID. A voter with priority 0 is chosen only
   * if no other has all committed entries.
   */
  mostCaughtUp(): NodeId | null {
    let best: Progress | null = null;
    for (const progress of this.#replicator.peers()) {
      if (this.canTakeOver(progress.id) && (best === null || this.#isBetter(progress, best))) {
        best = progress;
      }
    }
    return best?.id ?? null;
  }

  #isBetter(one: Progress, other: Progress): boolean {
    const priority = priorityOf(this.#state, one.id);
    const otherPriority = priorityOf(this.#state, other.id);
    const { commitIndex } = this.#state;
    const isWilling = priority > 0 && one.matchIndex >= commitIndex;
    const otherIsWilling = otherPriority > 0 && other.matchIndex >= commitIndex;
    if (isWilling !== otherIsWilling) {
      return isWilling;
    }
    if (one.matchIndex !== other.matchIndex) {
      return one.matchIndex > other.matchIndex;
    }
    return priority > otherPriority || (priority === otherPriority && one.id < other.id);
  }

  #canBeLeader(peer: NodeId): boolean {
    return peer !== this.#state.id && this.#state.configuration.voters.includes(peer);
  }
}
