/**
 * Transfers leadership to a caught-up voter with a higher priority (priorities.ts). The leader waits first, because a node that has
 * just returned may fail again, and backs off exponentially if the transfers do not last.
 */
import { isJoint } from "./configuration.ts";
import { priorityOf } from "./priorities.ts";
import type { LeadershipTransfer } from "./leadership-transfer.ts";
import type { Replicator } from "./replicator.ts";
import type { RaftState } from "./state.ts";
import type { NodeId } from "./types.ts";

/** The interval between checks for a higher-priority voter, in election timeouts. */
const WAIT_ELECTION_TIMEOUTS = 10;
/** The interval doubles with each transfer that soon follows another, at most this many times. */
const DOUBLINGS_MAX = 6;
/** The back-off resets after this many intervals without a transfer. */
const SOON_WAITS = 4;

export class PreferredLeader {
  readonly #state: RaftState;
  readonly #replicator: Replicator;
  readonly #transfer: LeadershipTransfer;
  #waitTicks: number;

  constructor(state: RaftState, replicator: Replicator, transfer: LeadershipTransfer) {
    this.#state = state;
    this.#replicator = replicator;
    this.#transfer = transfer;
    this.#waitTicks = this.#nextWaitTicks();
  }

  tick(): void {
    this.#waitTicks -= 1;
    if (this.#waitTicks > 0) {
      return;
    }
    this.#waitTicks = this.#nextWaitTicks();
    const { configuration, configurations, commitIndex } = this.#state;
    if (
      this.#transfer.target !== null ||
      configurations.currentIndex() > commitIndex ||
      isJoint(configuration)
    ) {
      return;
    }
    const better = this.#best();
    if (better !== null && this.#transfer.begin(better)) {
      this.#state.yields = { count: this.#recentYields() + 1, atTick: this.#state.ticks };
      this.#waitTicks = this.#nextWaitTicks();
    }
  }

  /** The ticks until the next check. */
  ticksUntilDue(): number {
    return Math.max(1, this.#waitTicks);
  }

  /** The highest-priority voter that outranks the leader and has all committed entries. The lowest ID wins a tie. */
  #best(): NodeId | null {
    let best: NodeId | null = null;
    let bestPriority = priorityOf(this.#state, this.#state.id);
    for (const progress of this.#replicator.peers()) {
      const priority = priorityOf(this.#state, progress.id);
      const better =
        priority > bestPriority ||
        (best !== null && priority === bestPriority && progress.id < best);
      if (better && progress.matchIndex >= this.#state.commitIndex && this.#isReady(progress.id)) {
        best = progress.id;
        bestPriority = priority;
      }
    }
    return best;
  }

  #isReady(peer: NodeId): boolean {
    return this.#transfer.canTakeOver(peer) && this.#replicator.get(peer)?.state === "replicate";
  }

  #nextWaitTicks(): number {
    const doublings = Math.min(this.#recentYields(), DOUBLINGS_MAX);
    return WAIT_ELECTION_TIMEOUTS * this.#state.options.electionTimeoutTicks * 2 ** doublings;
  }

  /** The number of consecutive transfers, or 0 if the back-off has reset. */
  #recentYields(): number {
    const { yields, ticks, options } = this.#state;
    const doublings = Math.min(yields.count, DOUBLINGS_MAX);
    const waitTicks = WAIT_ELECTION_TIMEOUTS * options.electionTimeoutTicks * 2 ** doublings;
    return ticks - yields.atTick > SOON_WAITS * waitTicks ? 0 : yields.count;
  }
}
