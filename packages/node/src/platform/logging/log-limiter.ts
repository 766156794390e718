export interface LogLimiterOptions<Detail> {
  /** How many repeats of a key pass in each interval. Default 1. */
  readonly passesMax?: number;
  /** How many keys are remembered; a key may contain the address of an unauthenticated client. Default 1024. */
  readonly keysMax?: number;
  /** Called when an interval ends in which repeats were suppressed, with the detail of the last one. */
  readonly onSuppressed?: (last: Detail, count: number) => void;
}

interface Interval<Detail> {
  readonly sinceMs: number;
  passed: number;
  suppressed: number;
  last: Detail | undefined;
}

/** Suppresses repeats of a log message: the first ones of a key in each interval pass, and the others are counted. */
export class LogLimiter<Detail = never> {
  readonly #intervalMs: number;
  readonly #passesMax: number;
  readonly #keysMax: number;
  readonly #onSuppressed: LogLimiterOptions<Detail>["onSuppressed"];
  /** Oldest first. */
  readonly #intervals = new Map<string, Interval<Detail>>();

  constructor(intervalMs: number, options: LogLimiterOptions<Detail> = {}) {
    this.#intervalMs = intervalMs;
    this.#passesMax = options.passesMax ?? 1;
    this.#keysMax = options.keysMax ?? 1024;
    this.#onSuppressed = options.onSuppressed;
  }

  /** Null if the message is suppressed. The first message of an interval gets the number that the previous interval suppressed. */
  pass(key: string, nowMs: number, detail?: Detail): { readonly suppressed: number } | null {
    const known = this.#intervals.get(key);
    if (known !== undefined && nowMs - known.sinceMs < this.#intervalMs && nowMs >= known.sinceMs) {
      if (known.passed++ < this.#passesMax) return { suppressed: 0 };
      known.suppressed++;
      known.last = detail;
      return null;
    }
    if (known !== undefined) this.#end(key, known);
    this.#makeRoom(nowMs);
    this.#intervals.set(key, { sinceMs: nowMs, passed: 1, suppressed: 0, last: undefined });
    return { suppressed: known?.suppressed ?? 0 };
  }

  /** Ends the intervals whose time is over, or all of them if `nowMs` is Infinity. */
  expire(nowMs: number): void {
    for (const [key, interval] of this.#intervals) {
      if (nowMs - interval.sinceMs < this.#intervalMs) return;
      this.#end(key, interval);
    }
  }

  /** Forgets the expired intervals that have nothing to report, and then the oldest beyond the limit. */
  #makeRoom(nowMs: number): void {
    for (const [key, { sinceMs, suppressed }] of this.#intervals) {
      if (nowMs - sinceMs < this.#intervalMs) break;
      if (suppressed === 0) this.#intervals.delete(key);
    }
    for (const [key, interval] of this.#intervals) {
      if (this.#intervals.size < this.#keysMax) return;
      this.#end(key, interval);
    }
  }

  #end(key: string, { last, suppressed }: Interval<Detail>): void {
    this.#intervals.delete(key);
    if (last !== undefined) this.#onSuppressed?.(last, suppressed);
  }
}
