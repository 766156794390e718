/** Counts durations in the buckets of a Prometheus histogram. Adding one costs a few comparisons. */

/** Inclusive upper bounds. A final bucket holds longer durations. */
export const DURATION_BOUNDS_SECONDS: readonly number[] = [
  0.000_01, 0.000_1, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5,
  10,
];

export class DurationCounts {
  /** Per bucket, not cumulative. */
  readonly counts: number[] = [...DURATION_BOUNDS_SECONDS, Infinity].map(() => 0);
  sumSeconds = 0;

  /** Records `times` observations of this duration. */
  add(seconds: number, times = 1): void {
    let range = 0;
    while (range < DURATION_BOUNDS_SECONDS.length && seconds > DURATION_BOUNDS_SECONDS[range]) {
      range++;
    }
    this.counts[range] += times;
    this.sumSeconds += seconds * times;
  }
}
