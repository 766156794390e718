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
    help: "Large vector sets that have an index at this node, as somebody has searched them here.",
  };
  const bytes = {
    name: "ferrite_vector_index_bytes",
    help: "Memory that it takes beside the keyspace.",
  };
  const searches = {
    name: "ferrite_vector_index_search_duration_seconds",
    help: "How long searches of large vector sets took that had to wait for candidates.",
  };
  followGauge(registry, sets, () => source.setCount);
  followGauge(registry, bytes, () => source.vectorBytes);
  registry.registerMetric(new DurationHistogram(searches, () => source.searchDurations));
}
