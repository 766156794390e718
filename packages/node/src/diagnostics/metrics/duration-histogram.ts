/** Shows DurationCounts as a histogram of Prometheus. */
import { Histogram, type MetricObjectWithValues, type MetricValueWithName } from "prom-client";
import { DURATION_BOUNDS_SECONDS, type DurationCounts } from "../../platform/os/duration-counts.ts";
import type { MetricText } from "./running-counter.ts";

type Values = MetricObjectWithValues<MetricValueWithName<"le">>;

/**
 * prom-client's own histogram counts one observation at a time, into itself. Ours are counted in batches, where no metrics
 * are known; only their form is taken from it.
 */
export class DurationHistogram extends Histogram<"le"> {
  readonly #text: MetricText;
  readonly #read: () => DurationCounts;

  constructor(text: MetricText, read: () => DurationCounts) {
    super({ ...text, buckets: [...DURATION_BOUNDS_SECONDS], registers: [] });
    this.#text = text;
    this.#read = read;
  }

  override async get(): Promise<Values> {
    const { name } = this.#text;
    const { counts, sumSeconds } = this.#read();
    let total = 0;
    const buckets = [...DURATION_BOUNDS_SECONDS, "+Inf"].map((le, range) => {
      total += counts[range];
      return { metricName: `${name}_bucket`, labels: { le }, value: total };
    });
    const sum = { metricName: `${name}_sum`, labels: {}, value: sumSeconds };
    const count = { metricName: `${name}_count`, labels: {}, value: total };
    const values = [...buckets, sum, count];
    return { ...this.#text, type: "histogram", aggregator: "sum", values } as unknown as Values;
  }

  /** What the registry asks a histogram for, if it has it. */
  getForPromString(): Promise<Values> {
    return this.get();
  }
}
