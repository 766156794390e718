/** The index of large vector sets, as this node has it. */
import type { Registry } from "prom-client";
import type { DurationCounts } from "../../platform/os/duration-counts.ts";
import { DurationHistogram } from "./duration-histogram.ts";
import { followGauge } from "./running-counter.ts";

export interface ElementIndexMetricsSource {
  readonly setCount: number;
  readonly vectorBytes: number;
  readonly searchDurations: DurationCounts;
}

export function registerElementIndexMetrics(
  registry: Registry,
  source: ElementIndexMetricsSource,
): void {
  const sets = {
    name: "ferrite_vector_index_sets",
    help: "Large vector sets that are indexed on this node. The index is built at the first search.",
  };
  const bytes = {
    name: "ferrite_vector_index_bytes",
    help: "Memory used by vector set indexes, in addition to the keyspace.",
  };
  const searches = {
    name: "ferrite_vector_index_search_duration_seconds",
    help:
      "Latency of searches in large vector sets that had to wait for the index to return " +
      "candidates.",
  };
  followGauge(registry, sets, () => source.setCount);
  followGauge(registry, bytes, () => source.vectorBytes);
  registry.registerMetric(new DurationHistogram(searches, () => source.searchDurations));
}
