/**
 * The election timer, which decides when to campaign and whether the leader counts as alive. Each timeout is randomised, so that split
 * votes are rare and resolve quickly (paper, section 5.2).
 */
import type { Prng } from "./prng.ts";

/**
 * Fast failover: after the link to its leader breaks, a node campaigns within 1 to this many ticks. If it has promised
 * not to campaign during the leader's lease, they count from the end of that promise.
 */
export const fastFailoverDelayTicksMax: number = 4;
/**
 * During fast failover, a node retries an election after [T / this, 2 T / this) ticks instead of [T, 2 T), where T is
 * the election timeout.
 */
const FAST_FAILOVER_DIVISOR = 8;
/** After granting a pre-vote, a node waits at least this many ticks before it campaigns. */
const COURTESY_TICKS = 3;
/** The most election timeouts that a candidate waits for its own vote to become durable. */
const OWN_VOTE_TIMEOUTS_MAX = 64;

export class ElectionClock {
  readonly #electionTimeoutTicks: number;
  readonly #prng: Prng;
  #elapsedTicks = 0;
  #timeoutTicks = 0;
  #leaderSilenceTicks = Infinity;
  /** The remaining ticks of fast failover. The leader is presumed dead, so full timeouts would only prolong the outage. */
  #fastFailoverTicks = 0;
  /** The remaining ticks during which this node neither votes nor campaigns. */
  #promisedTicks: number;
  #ownVoteTimeouts = 1;

  /** `promisedTicks` covers a promise that this node may have made before it restarted. */
  constructor(electionTimeoutTicks: number, prng: Prng, promisedTicks: number) {
    this.#electionTimeoutTicks = electionTimeoutTicks;
    this.#prng = prng;
    this.#promisedTicks = promisedTicks;
    this.restart();
  }

  tick(): void {
    this.#elapsedTicks += 1;
    this.#leaderSilenceTicks += 1;
    this.#fastFailoverTicks = Math.max(0, this.#fastFailoverTicks - 1);
    this.#promisedTicks = Math.max(0, this.#promisedTicks - 1);
  }

  /** Whether a leader's lease may rely on this node not to vote or campaign (lease.ts). */
  get hasPromised(): boolean {
    return this.#promisedTicks > 0;
  }

  /** The remaining duration of the promise. */
  get promisedTicks(): number {
    return this.#promisedTicks;
  }

  /** Promises not to vote or campaign for the next `ticks` ticks. */
  promise(ticks: number): void {
    this.#promisedTicks = Math.max(this.#promisedTicks, ticks);
  }

  /** `priorityDelayTicks` is the extra wait that lets higher-priority voters campaign first. */
  isDue(priorityDelayTicks: number): boolean {
    return this.#elapsedTicks >= this.#timeoutTicks + priorityDelayTicks;
  }

  /** The ticks (at least 1) until `isDue` may be true. The end of fast failover counts too, because it changes `priorityDelayTicks`. */
  ticksUntilDue(priorityDelayTicks: number): number {
    const dueTicks = Math.max(1, this.#timeoutTicks + priorityDelayTicks - this.#elapsedTicks);
    return this.isExpedited ? Math.min(dueTicks, this.#fastFailoverTicks) : dueTicks;
  }

  /** Whether fast failover is active, which shortens the timeouts. */
  get isExpedited(): boolean {
    return this.#fastFailoverTicks > 0;
  }

  /** Whether a leader was heard within the election timeout, so that an election would be disruptive (thesis, section 4.2.3). */
  leaderIsLive(): boolean {
    return this.#leaderSilenceTicks < this.#electionTimeoutTicks;
  }

  /** Restarts the timer with a new random timeout. */
  restart(): void {
    const base =
      this.#fastFailoverTicks > 0
        ? Math.max(
            fastFailoverDelayTicksMax,
            Math.floor(this.#electionTimeoutTicks / FAST_FAILOVER_DIVISOR),
          )
        : this.#electionTimeoutTicks;
    this.#elapsedTicks = 0;
    this.#timeoutTicks = base + this.#prng.below(base);
  }

  /** The number of election timeouts that a candidate waits for its own vote to become durable. */
  get ownVoteTimeouts(): number {
    return this.#ownVoteTimeouts;
  }

  /** Doubles the wait. The next vote is queued behind this one on the disk, and would otherwise be late too. */
  ownVoteIsLate(): void {
    this.#ownVoteTimeouts = Math.min(2 * this.#ownVoteTimeouts, OWN_VOTE_TIMEOUTS_MAX);
  }

  ownVoteCame(): void {
    this.#ownVoteTimeouts = 1;
  }

  /** Called when a leader becomes known. Ends fast failover. */
  followLeader(): void {
    this.#fastFailoverTicks = 0;
    this.#ownVoteTimeouts = 1;
    this.restart();
  }

  /** Called on contact with the leader of the current term. */
  heardLeader(): void {
    this.#leaderSilenceTicks = 0;
    this.#elapsedTicks = 0;
  }

  /** Makes `leaderIsLive` false, so that this node no longer ignores vote requests. */
  forgetLeader(): void {
    this.#leaderSilenceTicks = Infinity;
  }

  /** Starts fast failover when the leader seems dead: campaign within a few ticks, and retry quickly for one election timeout. */
  expedite(): void {
    this.forgetLeader();
    this.#fastFailoverTicks = this.#electionTimeoutTicks;
    this.#elapsedTicks = 0;
    this.#timeoutTicks = this.#promisedTicks + 1 + this.#prng.below(fastFailoverDelayTicksMax);
  }

  /** Delays this node's campaign after it has granted a pre-vote, to avoid a split vote. */
  yieldBriefly(): void {
    const earliest = this.#elapsedTicks + COURTESY_TICKS;
    this.#timeoutTicks = Math.max(this.#timeoutTicks, earliest);
  }
}
