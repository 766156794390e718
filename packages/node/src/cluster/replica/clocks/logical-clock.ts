/**
 * The cluster's clock, seen from one node.
 *
 * Key expiry must not depend on a node's own wall clock. The leader stamps every entry with its time. Other nodes read the leader's time
 * from its frames and extrapolate it with their monotonic clocks, so a key expires on all nodes within the network delay. Log time never
 * goes backwards: a leader whose clock is behind continues from the cluster's time, slightly slower, until its clock catches up.
 */
export interface Clock {
  /** Unix ms. */
  nowMs(): number;
  /** Milliseconds since an arbitrary origin. Never decreases. */
  monotonicMs(): number;
}

/** A clock that counts machine suspension, so that information cannot appear fresh after the machine has slept. */
export interface WatchedClock extends Clock {
  /**
   * Like `monotonicMs`, but first checks for a suspension, which both methods include from then on. The check is more expensive. It runs at
   * every tick and before credentials are accepted.
   */
  checkedMs(): number;
}

/** The rate of cluster time on a leader whose clock is behind. If time stopped instead, locks and rate limits would never expire. */
export const CATCH_UP_RATE = 0.9;
/** A follower that is this far ahead of its leader, for this long, resets to the leader's time. Less may be due to late frames. */
export const AHEAD_MS_MAX = 1000;

/** A cluster time, and this node's monotonic time at that moment. */
interface Moment {
  readonly timeMs: number;
  readonly atMs: number;
}

export class LogicalClock {
  readonly #clock: Clock;
  #leading = false;
  /** The leader's time in its latest frame. Null before the first frame. */
  #heard: Moment | null = null;
  /** The moment at which this leader found its wall clock behind the cluster's time. Null if it is not behind. */
  #behind: Moment | null = null;
  /** The monotonic time since which all the leader's frames have been far behind this node. Null if the last one was not. */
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
    // A node can be ahead if it followed a leader whose time never reached the log, or kept counting while partitioned.
    if (this.#lastMs - leaderTimeMs <= AHEAD_MS_MAX) this.#aheadSinceMs = null;
    else if (atMs - (this.#aheadSinceMs ??= atMs) >= AHEAD_MS_MAX) this.#lastMs = this.#appliedMs;
  }

  /** The time of an applied entry becomes a lower bound for `nowMs`. */
  applied(timeMs: number): void {
    if (timeMs > this.#appliedMs) this.#appliedMs = timeMs;
    if (timeMs <= this.#lastMs) return;
    this.#lastMs = timeMs;
    this.#behind = null;
  }

  /** Integer Unix ms, never earlier than an applied entry. */
  nowMs(): number {
    const heard = this.#heard;
    if (this.#leading) return this.#reach(this.#leadersMs());
    // Before a leader is heard, no client is served and the local clock may be far off, so its value is not retained.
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
