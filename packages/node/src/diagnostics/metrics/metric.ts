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

/** The label values of a series, followed by its value. Labels must come from the node, never from clients, so that their number is bounded. */
type Series = readonly [...labelValues: string[], value: number | boolean];

type Labels = string | readonly string[];
type Read = () => Iterable<Series>;
/** A row without a name uses that of its field, in snake case. */
type Fields<Field extends string> = Record<Field, string | readonly [name: string, help: string]>;
type Source<Field extends string, Value> = () => Record<NoInfer<Field>, Value | (() => Value)>;

/** The scrape lists the metrics in this order. */
export function registerMetrics(registry: Registry, metrics: readonly Metric[]): void {
  for (const metric of metrics) registry.registerMetric(metric);
}

export function counter(name: string, help: string, read: () => number): Metric {
  return counterBy([], name, help, () => [[read()]]);
}

export function gauge(name: string, help: string, read: () => number | boolean): Metric {
  return gaugeBy([], name, help, () => [[read()]]);
}

/** The value may drop to zero (CONFIG RESETSTAT), which Prometheus treats as a counter reset. */
export function counterBy(labels: Labels, name: string, help: string, read: Read): Metric {
  return new Counter({
    name,
    help,
    labelNames: [labels].flat(),
    registers: [],
    collect() {
      this.reset();
      for (const series of read())
        this.inc(labelsOf(labels, series), Math.max(0, Number(series.at(-1))));
    },
  });
}

export function gaugeBy(labels: Labels, name: string, help: string, read: Read): Metric {
  return new Gauge({
    name,
    help,
    labelNames: [labels].flat(),
    registers: [],
    collect() {
      this.reset();
      for (const series of read()) this.set(labelsOf(labels, series), Number(series.at(-1)));
    },
  });
}

function labelsOf(labels: Labels, series: Series): Record<string, string> {
  return Object.fromEntries([labels].flat().map((label, at) => [label, String(series[at])]));
}

/** A counter named `<prefix>_<name>_total` for each listed field or method. */
export function counters<Field extends string>(
  prefix: string,
  read: Source<Field, number>,
  fields: Fields<Field>,
): Metric[] {
  return rowsOf(read, fields).map(([name, ...rest]) => counter(`${prefix}_${name}_total`, ...rest));
}

/** A gauge named `<prefix>_<name>` for each listed field or method. */
export function gauges<Field extends string>(
  prefix: string,
  read: Source<Field, number | boolean>,
  fields: Fields<Field>,
): Metric[] {
  return rowsOf(read, fields).map(([name, ...rest]) => gauge(`${prefix}_${name}`, ...rest));
}

function rowsOf<Field extends string>(
  read: Source<Field, number | boolean>,
  fields: Fields<Field>,
) {
  return (Object.keys(fields) as Field[]).map((field) => {
    const row: Fields<string>[string] = fields[field];
    const [name, help] = typeof row === "string" ? [snakeCase(field), row] : row;
    const valueOf = (): number => {
      const source = read();
      const member: number | boolean | (() => number | boolean) = source[field];
      return Number(typeof member === "function" ? member.call(source) : member);
    };
    return [name, help, valueOf] as const;
  });
}

export function snakeCase(field: string): string {
  return field.replaceAll(/[A-Z]/g, "_$&").toLowerCase();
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
