/** The microseconds that TIME returns in a script. See "Time" in DESIGN.md. */

export const MICROSECONDS_PER_MS = 1000;

export class RequestTimes {
  /** The time of the latest finished request that has read its time, in Unix microseconds. It is 0 before the first. */
  latest = 0;
  /** The time of the running request, or 0 while it has not read it. */
  current = 0;

  /** All calls during one request return the same time, as in Redis. */
  read(nowMs: number): number {
    return (this.current ||= Math.max(nowMs * MICROSECONDS_PER_MS, this.latest + 1));
  }

  /** Ends a request that has read its time, and returns the millisecond in which the next one's time lies at the earliest. */
  finish(): number {
    this.latest = this.current;
    this.current = 0;
    return Math.floor((this.latest + 1) / MICROSECONDS_PER_MS);
  }

  /** The first millisecond from `nowMs` on of which no request has had a microsecond. */
  unusedMsFrom(nowMs: number): number {
    return Math.max(
      nowMs,
      this.latest === 0 ? 0 : Math.floor(this.latest / MICROSECONDS_PER_MS) + 1,
    );
  }
}
