/** Metrics of the search indexes, the semantic cache and the vector set index. */
import type { Metric } from "prom-client";
import { gauge, histogram, counter, counterBy } from "./metric.ts";
import type { DurationCounts } from "../../platform/os/duration-counts.ts";
import type { SemanticCacheFacts } from "../../search/semantic-cache/cache-view.ts";
import type { SemanticCacheCounts } from "../../server/http/semantic-cache/cache-counts.ts";

export interface SearchMetricsSource {
  readonly indexCount: number;
  readonly documentCount: number;
  readonly usedBytes: number;
  readonly searchDurations: DurationCounts;
}

export function searchMetrics(source: SearchMetricsSource): Metric[] {
  return [
    gauge("ferrite_search_indexes", "Search indexes on this node.", () => source.indexCount),
    gauge(
      "ferrite_search_documents",
      "Documents in the search indexes. A key counts once for each index that covers it.",
      () => source.documentCount,
    ),
    gauge(
      "ferrite_search_index_bytes",
      "Memory used by search indexes. It counts towards maxmemory.",
      () => source.usedBytes,
    ),
    histogram(
      "ferrite_search_duration_seconds",
      "Latency of FT.SEARCH.",
      () => source.searchDurations,
    ),
  ];
}

export type AnswersMetricsSource = SemanticCacheFacts;

export function answersMetrics(source: AnswersMetricsSource): Metric[] {
  return [
    gauge(
      "ferrite_answers_search_refused",
      "1 while the semantic cache matches only exact text because its vector thread keeps " +
        "failing.",
      () => source.searchRefusal !== null,
    ),
    counter(
      "ferrite_answers_vector_losses_total",
      "Failures of the vector thread. Its replacement reloads all vectors.",
      () => source.vectorLosses,
    ),
    gauge(
      "ferrite_answers_indexed",
      "Semantic cache entries indexed on this node. 0 until the first query, unless the node " +
        "started with many entries.",
      () => source.knownCacheEntries,
    ),
    gauge(
      "ferrite_answers_places",
      "Semantic cache namespaces: combinations of model, scope and conversation.",
      () => source.knownNamespaces,
    ),
    gauge(
      "ferrite_answers_vector_bytes",
      "Memory used by the semantic cache's vectors, in addition to the keyspace.",
      () => source.vectorBytes,
    ),
    gauge(
      "ferrite_answers_table_bytes",
      "Memory used by the semantic cache's ID and question lookup tables, in addition to the " +
        "keyspace.",
      () => source.tableBytes,
    ),
    histogram(
      "ferrite_answers_search_duration_seconds",
      "Latency of similarity searches in the semantic cache.",
      () => source.searchDurations,
    ),
  ];
}

export function answerQueriesMetrics(counts: SemanticCacheCounts): Metric[] {
  return [
    counterBy(
      "result",
      "ferrite_answers_queries_total",
      "Semantic cache queries, by result.",
      () => [
        ["hit", counts.hits],
        ["miss", counts.misses],
      ],
    ),
    counter(
      "ferrite_answers_saved_tokens_total",
      "Language model tokens saved by cache hits, based on the counts reported at insert.",
      () => counts.savedTokens,
    ),
    counter(
      "ferrite_answers_saved_seconds_total",
      "Language model time saved by cache hits, based on the durations reported at insert.",
      () => counts.savedMilliseconds / 1000,
    ),
  ];
}

export interface ElementIndexMetricsSource {
  readonly setCount: number;
  readonly vectorBytes: number;
  readonly searchDurations: DurationCounts;
}

export function elementIndexMetrics(source: ElementIndexMetricsSource): Metric[] {
  return [
    gauge(
      "ferrite_vector_index_sets",
      "Large vector sets that are indexed on this node. The index is built at the first search.",
      () => source.setCount,
    ),
    gauge(
      "ferrite_vector_index_bytes",
      "Memory used by vector set indexes, in addition to the keyspace.",
      () => source.vectorBytes,
    ),
    histogram(
      "ferrite_vector_index_search_duration_seconds",
      "Latency of searches in large vector sets that had to wait for the index to return " +
        "candidates.",
      () => source.searchDurations,
    ),
  ];
}
