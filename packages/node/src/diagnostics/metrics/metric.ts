/** Builders for metrics whose values the node keeps elsewhere. Each value is read during the scrape. */
import {
  Counter,
  Gauge,
  Histogram,
  type Metric,
  type Registry,
  type MetricObjectWithValues,
  type MetricValueWithName,
} from "prom-client";
import { DURATION_BOUNDS_SECONDS, type DurationCounts } from "../../platform/os/duration-counts.ts";

export interface MetricText {
  /** Ends with the unit, as in `ferrite_network_input_bytes_total`. */
  readonly name: string;
  readonly help: string;
}

/** Label values must come from the node, never from clients, so that their number is bounded. */
type LabelledValues = Iterable<readonly [labelValue: string, value: number]>;

/** The scrape lists the metrics in this order. */
export function registerMetrics(registry: Registry, metrics: readonly Metric[]): void {
  for (const metric of metrics) registry.registerMetric(metric);
}

/** The value may drop to zero (CONFIG RESETSTAT), which Prometheus treats as a counter reset. */
export function counter(name: string, help: string, read: () => number): Metric {
  return new Counter({
    name,
    help,
    registers: [],
    collect() {
      this.reset();
      this.inc(Math.max(0, read()));
    },
  });
}

export function gauge(name: string, help: string, read: () => number | boolean): Metric {
  return new Gauge({
    name,
    help,
    registers: [],
    collect() {
      this.set(Number(read()));
    },
  });
}

export function counterBy(
  label: string,
  name: string,
  help: string,
  read: () => LabelledValues,
): Metric {
  return new Counter({
    name,
    help,
    labelNames: [label],
    registers: [],
    collect() {
      this.reset();
      for (const [labelValue, value] of read())
        this.inc({ [label]: labelValue }, Math.max(0, value));
    },
  });
}

export function gaugeBy(
  label: string,
  name: string,
  help: string,
  read: () => LabelledValues,
): Metric {
  return new Gauge({
    name,
    help,
    labelNames: [label],
    registers: [],
    collect() {
      this.reset();
      for (const [labelValue, value] of read()) this.set({ [label]: labelValue }, value);
    },
  });
}

export function histogram(name: string, help: string, read: () => DurationCounts): Metric {
  return new DurationHistogram({ name, help }, read);
}

type Values = MetricObjectWithValues<MetricValueWithName<"le">>;

/**
 * Exposes `DurationCounts` as a histogram. prom-client's own class takes one observation at a time, whereas these are
 * counted in batches by code that does not import it.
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

  /** The registry calls this instead of `get` if a metric has it. */
  getForPromString(): Promise<Values> {
    return this.get();
  }
}
