/**
 * The cluster's clock, seen from one node.
 *
 * Expiry must not depend on whose clock is asked. The leader stamps every entry with its own time; other nodes take
 * the leader's time from its frames and let it run on by their monotonic clock. So a key that expired for one node
 * has expired, within the network's delay, for all of them, whatever their own wall clocks say. The log's time never runs back:
 * a leader whose clock is behind goes on from where the cluster was, a little slower, until its clock has caught up.
 */
export interface Clock {
  /** Unix ms. */
  nowMs(): number;
  /** Ms since some fixed moment; never runs back. */
  monotonicMs(): number;
}

/** The clock by which this node believes what it was told once: a machine that sleeps does not keep it fresh. */
export interface WatchedClock extends Clock {
  /**
   * `monotonicMs`, after a look whether the machine was suspended: from then on that time is in both. Costs more than it;
   * asked for at every tick, and before anybody is honoured.
   */
  checkedMs(): number;
}

/** How fast time runs on a leader whose clock is behind it. If it stood still, no lock would end and no limit of rates. */
export const CATCH_UP_RATE = 0.9;
/** A follower that is so far ahead of its leader, for so long, goes back to it. Less may be frames that are late. */
export const AHEAD_MS_MAX = 1000;

/** A time, and this node's monotonic one then. */
interface Moment {
  readonly timeMs: number;
  readonly atMs: number;
}

export class LogicalClock {
  readonly #clock: Clock;
  #leading = false;
  /** Of the leader, when it was last heard. Null before the first one. */
  #heard: Moment | null = null;
  /** Where time was when this leader found its clock behind it; null: it is not. */
  #behind: Moment | null = null;
  /** Monotonic ms since which all frames of the leader have been far behind this node; null: the last one was not. */
  #aheadSinceMs: number | null = null;
  #appliedMs = 0;
  #lastMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  lead(leading: boolean): void {
    if (leading === this.#leading) return;
    const timeMs = this.nowMs();
    if (!leading) this.#heard = { timeMs, atMs: this.#clock.monotonicMs() };
    this.#leading = leading;
    this.#behind = null;
  }

  /** A frame of the current leader arrived. */
  heard(leaderTimeMs: number): void {
    if (!Number.isFinite(leaderTimeMs)) return;
    const atMs = this.#clock.monotonicMs();
    this.#heard = { timeMs: leaderTimeMs, atMs };
    // What it has had from a leader whose time came to no entry, or has counted by itself while it was cut off.
    if (this.#lastMs - leaderTimeMs <= AHEAD_MS_MAX) this.#aheadSinceMs = null;
    else if (atMs - (this.#aheadSinceMs ??= atMs) >= AHEAD_MS_MAX) this.#lastMs = this.#appliedMs;
  }

  /** Time of an entry that was applied: nothing may be earlier from now on. */
  applied(timeMs: number): void {
    if (timeMs > this.#appliedMs) this.#appliedMs = timeMs;
    if (timeMs <= this.#lastMs) return;
    this.#lastMs = timeMs;
    this.#behind = null;
  }

  /** Whole Unix ms, never before an entry that was applied. */
  nowMs(): number {
    const heard = this.#heard;
    if (this.#leading) return this.#reach(this.#leadersMs());
    // Nobody is served yet, and this node's clock may be far off: it is not held to it.
    if (heard === null) return Math.max(Math.floor(this.#clock.nowMs()), this.#lastMs);
    return this.#reach(heard.timeMs + (this.#clock.monotonicMs() - heard.atMs));
  }

  #reach(timeMs: number): number {
    const whole = Math.floor(timeMs);
    if (whole > this.#lastMs) this.#lastMs = whole;
    return this.#lastMs;
  }

  #leadersMs(): number {
    const wallMs = this.#clock.nowMs();
    if (this.#behind === null && wallMs >= this.#lastMs) return wallMs;
    const atMs = this.#clock.monotonicMs();
    const behind = (this.#behind ??= { timeMs: this.#lastMs, atMs });
    const slowedMs = behind.timeMs + (atMs - behind.atMs) * CATCH_UP_RATE;
    if (wallMs >= slowedMs) this.#behind = null;
    return Math.max(wallMs, slowedMs);
  }
}
