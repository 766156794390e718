/** The FT indexes of this node. */
import type { Registry } from "prom-client";
import type { DurationCounts } from "../../platform/os/duration-counts.ts";
import { DurationHistogram } from "./duration-histogram.ts";
import { followGauge } from "./running-counter.ts";

export interface SearchMetricsSource {
  readonly indexCount: number;
  readonly documentCount: number;
  readonly usedBytes: number;
  readonly searchDurations: DurationCounts;
}

export function registerSearchMetrics(registry: Registry, source: SearchMetricsSource): void {
  const indexes = { name: "ferrite_search_indexes", help: "Search indexes on this node." };
  const documents = {
    name: "ferrite_search_documents",
    help: "Documents in the search indexes. A key counts once for each index that covers it.",
  };
  const bytes = {
    name: "ferrite_search_index_bytes",
    help: "Memory used by search indexes. It counts towards maxmemory.",
  };
  const searches = { name: "ferrite_search_duration_seconds", help: "Latency of FT.SEARCH." };
  followGauge(registry, indexes, () => source.indexCount);
  followGauge(registry, documents, () => source.documentCount);
  followGauge(registry, bytes, () => source.usedBytes);
  registry.registerMetric(new DurationHistogram(searches, () => source.searchDurations));
}
