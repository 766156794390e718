/**
 * The leader lease (thesis, section 6.4.1). After a quorum has promised to elect no other leader, the leader may serve reads for a
 * while without contacting it.
 *
 *   leader    tick t: heartbeat ─────┬──────────── lease ────────────┤ margin  │
 *                                    │                                         │
 *   follower                     hears it ──────────── promise ────────────────┤ may vote and campaign again
 *
 * A follower makes a promise by responding to a heartbeat that requests one. For `promiseTicks` of its own clock from receiving that
 * heartbeat, it neither votes nor campaigns. This holds even if its link to the leader breaks, in a later term, and across a restart,
 * because a restarted node is quiet for an election timeout. The only exception is an election that the leader requests with
 * TimeoutNow, after which the leader has no lease.
 *
 * Promises cost availability, because a dead leader is replaced when they expire instead of when its links break. They are therefore
 * made only with the `leases` option, and requested only while there are lease reads.
 */
import { isJoint } from "./configuration.ts";
import { quorumIndex } from "./quorum.ts";
import type { LeadershipTransfer } from "./leadership-transfer.ts";
import type { Replicator } from "./replicator.ts";
import type { RaftState } from "./state.ts";
import type { Index, LeaseOffer, NodeId } from "./types.ts";

/** The lease is shorter than the promise by this fraction (1 / divisor), to allow for clock drift and clock jumps together. */
const MARGIN_DIVISOR = 5;
/** The leader and the follower both act between ticks, so each count may be off by one. */
const PARTIAL_TICKS = 2;
/** The leader keeps renewing its lease for this many election timeouts after the last lease read. */
const WANTED_ELECTION_TIMEOUTS = 20;
/**
 * The fewest voters with which the lease is shared with followers. With fewer, one membership change could leave a
 * single voter, which elects itself regardless of promises.
 */
const SHARING_VOTERS_MIN = 3;

/**
 * The duration of a lease in ticks, counted from when its heartbeat was sent, or 0 if the promise is too short for a lease. The margin
 * is a fifth of the promise and at least one tick, half for clock drift and half for clock jumps, plus two partial ticks.
 */
export function leaseLengthTicks(promiseTicks: number): number {
  const marginTicks = Math.ceil(promiseTicks / MARGIN_DIVISOR);
  return Math.max(0, promiseTicks - marginTicks - PARTIAL_TICKS);
}

export class LeaderLease {
  readonly #state: RaftState;
  readonly #replicator: Replicator;
  readonly #transfer: LeadershipTransfer;
  readonly #promiseTicks: number;
  readonly #lengthTicks: number;
  /** The leader's tick count. It starts at 1, so that 0 can mean "never". */
  #now = 1;
  #wantedUntil = 0;

  constructor(state: RaftState, replicator: Replicator, transfer: LeadershipTransfer) {
    this.#state = state;
    this.#replicator = replicator;
    this.#transfer = transfer;
    const { leases, electionTimeoutTicks, promiseTicks = electionTimeoutTicks } = state.options;
    this.#promiseTicks = Math.min(promiseTicks, electionTimeoutTicks);
    this.#lengthTicks = leases === true ? leaseLengthTicks(this.#promiseTicks) : 0;
  }

  tick(): void {
    this.#now += 1;
  }

  /** Records a lease read, so that heartbeats request promises for a while. */
  want(): void {
    this.#wantedUntil =
      this.#now + WANTED_ELECTION_TIMEOUTS * this.#state.options.electionTimeoutTicks;
  }

  /** The lease offer for a heartbeat that is sent now, if any. */
  offer(): LeaseOffer | undefined {
    if (this.#now >= this.#wantedUntil || this.#lengthTicks === 0 || this.#transfer.hasAsked) {
      return undefined;
    }
    return { tick: this.#now, promiseTicks: this.#promiseTicks };
  }

  /** Records that a follower made the promise requested by the heartbeat of `tick`. */
  promised(peer: string, tick: number): void {
    const progress = this.#replicator.get(peer);
    // No heartbeat has carried a future tick. Accepting one would create a lease that no promise backs.
    if (progress !== undefined && tick <= this.#now) {
      progress.promisedTick = Math.max(progress.promisedTick, tick);
    }
  }

  /** Shares the lease with a follower, the holder, which then serves reads itself. See `RaftCoreApi.addLeaseHolder`. */
  addHolder(peer: NodeId, requiredIndex: Index): boolean {
    const { configuration, leaseHolders } = this.#state;
    const progress = this.#replicator.get(peer);
    const keepsUp = progress?.state === "replicate" && progress.matchIndex >= requiredIndex;
    if (!keepsUp || configuration.voters.length < SHARING_VOTERS_MIN || this.ticksLeft() === 0) {
      return false;
    }
    leaseHolders.add(peer);
    this.#replicator.expedite(peer);
    return true;
  }

  /** The highest index that the lease holders allow to be committed. */
  commitIndexMax(): Index {
    const { leaseHolders, configurations, commitIndex } = this.#state;
    if (leaseHolders.size === 0) {
      return Infinity;
    }
    // After a membership change, a quorum might not include any voter that has promised.
    const changeIndex = configurations.currentIndex();
    let indexMax = changeIndex > commitIndex ? changeIndex - 1 : Infinity;
    for (const holder of leaseHolders) {
      indexMax = Math.min(indexMax, this.#replicator.matchOf(holder));
    }
    return indexMax;
  }

  /**
   * The leader counted itself among the voters that promised. The holders still rely on that after it steps down, so it
   * makes a promise too.
   */
  leave(): void {
    const { leaseHolders, clock } = this.#state;
    if (leaseHolders.size > 0) {
      clock.promise(this.#promiseTicks);
    }
    leaseHolders.clear();
  }

  /** The remaining ticks during which no other node can lead, or 0 without a lease. */
  ticksLeft(): number {
    const { configuration, configurations, commitIndex, id, log, term } = this.#state;
    if (
      // A transfer election ignores promises, and TimeoutNow may arrive late.
      this.#transfer.target !== null ||
      this.#transfer.hasAsked ||
      // Earlier leaders may have acknowledged writes beyond this leader's commit index.
      !log.matches(commitIndex, term) ||
      // The quorum is uncertain during a membership change.
      configurations.currentIndex() > commitIndex ||
      isJoint(configuration)
    ) {
      return 0;
    }
    const since = quorumIndex(configuration, (voter) =>
      voter === id ? this.#now : (this.#replicator.get(voter)?.promisedTick ?? 0),
    );
    return since === 0 ? 0 : Math.max(0, this.#lengthTicks - (this.#now - since));
  }
}
