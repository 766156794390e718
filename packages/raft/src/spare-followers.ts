/**
 * Batches appends to spare followers, meaning those that the quorum does not need. An append costs a follower nearly the same however
 * few entries it holds (a disk write, a response, thread wake-ups), so the leader holds entries back and sends several at once.
 *
 * The quorum consists of the voters with the highest match indices, so a slow or silent voter swaps roles with a spare one.
 */
import { isJoint } from "./configuration.ts";
import { priorityOf } from "./priorities.ts";
import type { Progress } from "./progress.ts";
import { majorityOf } from "./quorum.ts";
import type { RaftState } from "./state.ts";
import type { Index, NodeId } from "./types.ts";

/** The most bytes that are held back. At this size, the fixed cost of an append is already amortised. */
export const waitingBytesMax: number = 64 * 1024;

export class SpareFollowers {
  readonly #state: RaftState;
  readonly #followers: ReadonlyMap<NodeId, Progress>;
  readonly #isActive: (follower: Progress) => boolean;
  /** The last index at the latest tick and at the tick before it. Entries up to the second have waited long enough. */
  #endAtTick: Index = 0;
  #overdueIndex: Index = 0;

  constructor(
    state: RaftState,
    followers: ReadonlyMap<NodeId, Progress>,
    isActive: (follower: Progress) => boolean,
  ) {
    this.#state = state;
    this.#followers = followers;
    this.#isActive = isActive;
  }

  tick(): void {
    const { lastIndex } = this.#state.log;
    // After an idle period, equal logs do not show which follower is slow, so the next entry goes to all followers at once.
    this.#overdueIndex = lastIndex === this.#endAtTick ? lastIndex + 1 : this.#endAtTick;
    this.#endAtTick = lastIndex;
  }

  /** Whether the follower has unsent entries that should still be held back. */
  waits(follower: Progress): boolean {
    return (
      !follower.isExpedited && follower.nextIndex > this.#overdueIndex && this.#mayWait(follower)
    );
  }

  /** The lowest index that is held back from any follower, or Infinity if there is none. */
  get firstIndex(): Index {
    let first = Infinity;
    for (const follower of this.#followers.values()) {
      if (follower.nextIndex < first && this.#mayWait(follower)) {
        first = follower.nextIndex;
      }
    }
    return first;
  }

  #mayWait(follower: Progress): boolean {
    const { log, options, configuration } = this.#state;
    const { nextIndex, state } = follower;
    const count = log.lastIndex + 1 - nextIndex;
    return (
      count > 0 &&
      count <= (options.waitingEntriesMax ?? 0) &&
      state === "replicate" &&
      !isJoint(configuration) &&
      !this.#state.leaseHolders.has(follower.id) &&
      this.#isSpare(follower) &&
      log.dataBytesOf(nextIndex, log.lastIndex) <= waitingBytesMax
    );
  }

  #isSpare(follower: Progress): boolean {
    const state = this.#state;
    const { id } = follower;
    const { voters } = state.configuration;
    // Learners must catch up, and so must a higher-priority voter before leadership can be transferred to it.
    if (!voters.includes(id) || priorityOf(state, id) > priorityOf(state, state.id)) {
      return false;
    }
    let ahead = state.durability.durableIndex >= follower.matchIndex ? 1 : 0;
    for (const other of this.#followers.values()) {
      // Commits wait for a follower that shares the leader's lease, so it never seems to fall behind. Only a quorum
      // without it reveals that it is slow.
      const counts = voters.includes(other.id) && !state.leaseHolders.has(other.id);
      if (counts && this.#isAhead(other, follower)) {
        ahead += 1;
      }
    }
    return ahead >= majorityOf(voters.length);
  }

  #isAhead(one: Progress, other: Progress): boolean {
    const isFurther =
      one.matchIndex > other.matchIndex ||
      (one.matchIndex === other.matchIndex && one.id < other.id);
    return isFurther && one.state === "replicate" && this.#isActive(one);
  }
}
