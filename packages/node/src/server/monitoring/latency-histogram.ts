/**
 * The latency histogram of one command, with buckets no wider than 1/128 of their values. They match those of Redis, so LATENCY HISTOGRAM
 * and INFO latencystats report the same numbers.
 *
 *   nanoseconds   0 ... 255      one range each
 *                 256 ... 511    128 ranges of 2
 *                 512 ... 1023   128 ranges of 4, and so on up to a second
 */

const NANOSECONDS_MAX = 1_000_000_000;
const RANGE_COUNT = 3072;
/** The first bucket bound of LATENCY HISTOGRAM. Each further one is twice the previous. */
const FIRST_END_NANOSECONDS = 1024;

export class LatencyHistogram {
  readonly #counts = new Uint32Array(RANGE_COUNT);
  #total = 0;

  add(milliseconds: number): void {
    const nanoseconds = Math.min(NANOSECONDS_MAX, Math.max(0, Math.round(milliseconds * 1e6)));
    this.#counts[rangeOf(nanoseconds)]++;
    this.#total++;
  }

  /** In microseconds. */
  percentile(percent: number): number {
    const wanted = Math.max(1, Math.floor((percent / 100) * this.#total + 0.5));
    let seen = 0;
    let range = 0;
    while (range < RANGE_COUNT - 1 && (seen += this.#counts[range]) < wanted) range++;
    return endOf(range) / 1000;
  }

  /**
   * Returns the cumulative distribution: bucket upper bounds with the fraction of calls up to each. Empty buckets are
   * omitted.
   */
  shares(): readonly (readonly [microseconds: number, share: number])[] {
    const shares: [number, number][] = [];
    let seen = 0;
    let range = 0;
    for (let end = FIRST_END_NANOSECONDS; seen < this.#total; end *= 2) {
      const last = rangeOf(Math.min(end, NANOSECONDS_MAX));
      const before = seen;
      for (; range <= last; range++) seen += this.#counts[range];
      if (seen > before) shares.push([Math.floor(endOf(rangeOf(end)) / 1000), seen / this.#total]);
    }
    return shares;
  }
}

function rangeOf(nanoseconds: number): number {
  const shift = 24 - Math.clz32(nanoseconds | 0xff);
  return (shift << 7) + (nanoseconds >>> shift);
}

/** The largest number in a range. */
function endOf(range: number): number {
  const shift = Math.max(0, (range >> 7) - 1);
  return ((range - (shift << 7) + 1) << shift) - 1;
}
