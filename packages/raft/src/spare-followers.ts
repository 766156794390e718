/**
 * Whom the leader lets wait for more entries. An append costs a follower nearly the same however few entries are in it: its disk, its
 * answer, the threads that wake up for them. A follower without whom there is a majority is sent several at a time.
 *
 * The majority is those voters whose logs have come furthest, so that one which becomes slow or silent changes places with one that waits.
 */
import { isJoint } from "./configuration.ts";
import { priorityOf } from "./priorities.ts";
import type { Progress } from "./progress.ts";
import { majorityOf } from "./quorum.ts";
import type { RaftState } from "./state.ts";
import type { Index, NodeId } from "./types.ts";

/** More bytes than these wait for nothing: what an append costs is spread over enough by then. */
export const waitingBytesMax: number = 64 * 1024;

export class SpareFollowers {
  readonly #state: RaftState;
  readonly #followers: ReadonlyMap<NodeId, Progress>;
  readonly #isActive: (follower: Progress) => boolean;
  /** Where the log ended at the last tick, and at the one before: entries up to there have waited for long enough. */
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
    // After a pause all logs are equal and do not show who is slow, so the next entry goes to all followers at once.
    this.#overdueIndex = lastIndex === this.#endAtTick ? lastIndex + 1 : this.#endAtTick;
    this.#endAtTick = lastIndex;
  }

  /** Are there entries that it was not sent, and is it to wait for more? */
  waits(follower: Progress): boolean {
    return (
      !follower.isHurried && follower.nextIndex > this.#overdueIndex && this.#mayWait(follower)
    );
  }

  /** The first entry that somebody waits for; Infinity: nobody does. */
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
    // Learners are to catch up, and who should rather lead is handed the office only when it has.
    if (!voters.includes(id) || priorityOf(state, id) > priorityOf(state, state.id)) {
      return false;
    }
    let ahead = state.durability.durableIndex >= follower.matchIndex ? 1 : 0;
    for (const other of this.#followers.values()) {
      // Commits wait for a lease holder, so it never falls behind. Only a quorum without it reveals that it is slow.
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
