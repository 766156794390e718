/**
 * Estimates the apply time of this node's writes in flight. Every later write on any node waits for them, and their size is a poor measure:
 * 5 MB of scripts can outlast any timeout. Network and disk time do not count, so pipelines can still fill a high-latency link.
 */

/** The fixed cost of a write, which is not measured. */
const WRITE_MICROSECONDS = 2;
/** The minimum estimate for a potentially slow write, such as a script or a union, because fast calls say little about the next one. */
export const UNCERTAIN_MICROSECONDS_MIN = 50;
/** The window of the moving average. One sample at most doubles the estimate, because the machine may have stalled. */
const REMEMBERED_WRITES = 16;

export class QueuedWork {
  /** An integer, so that it returns exactly to 0 when all writes have completed. */
  microseconds = 0;
  readonly #microsecondsMax: number;

  constructor(workMsMax: number) {
    this.#microsecondsMax = workMsMax * 1000;
  }

  /** A client may use as much as is still free. So a single client gets half, and several converge to equal shares. */
  hasRoom(ownMicroseconds: number): boolean {
    return ownMicroseconds < this.#microsecondsMax - this.microseconds;
  }
}

/** The moving average of one command's apply time. */
export class RecentWork {
  #microseconds = 1;

  took(tookMs: number): void {
    const known = this.#microseconds;
    const change = (tookMs * 1000 - known) / REMEMBERED_WRITES;
    this.#microseconds = Math.max(1, known + Math.min(change, known));
  }

  expectedMicroseconds(isShort: boolean): number {
    const least = isShort ? 0 : UNCERTAIN_MICROSECONDS_MIN;
    return Math.max(least, Math.round(this.#microseconds) + WRITE_MICROSECONDS);
  }
}
