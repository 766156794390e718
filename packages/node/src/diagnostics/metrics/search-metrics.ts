/** Metrics of the search indexes, the semantic cache and the vector set index. */
import type { Metric } from "prom-client";
import { counter, counterBy, gauge, gauges, histogram } from "./metric.ts";
import type { SemanticCacheFacts } from "../../search/semantic-cache/cache-index.ts";
import type { SemanticCacheCounts } from "../../server/http/semantic-cache/cache-counts.ts";
import type { ElementIndex } from "../../search/vector-set-index/element-index.ts";
import type { DocumentIndexes } from "../../search/document-index/document-indexes.ts";

export function searchMetrics(source: DocumentIndexes): Metric[] {
  return [
    ...gauges("ferrite_search", () => source, {
      indexCount: ["indexes", "Search indexes on this node."],
      documentCount: [
        "documents",
        "Documents in the search indexes. A key counts once for each index that covers it.",
      ],
      usedBytes: ["index_bytes", "Memory used by search indexes. It counts towards maxmemory."],
    }),
    histogram(
      "ferrite_search_duration_seconds",
      "Latency of FT.SEARCH.",
      () => source.searchDurations,
    ),
  ];
}

export function answersMetrics(source: SemanticCacheFacts): Metric[] {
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
    ...gauges("ferrite_answers", () => source, {
      knownCacheEntries: [
        "indexed",
        "Semantic cache entries indexed on this node. 0 until the first query, unless the node " +
          "started with many entries.",
      ],
      knownNamespaces: [
        "places",
        "Semantic cache namespaces: combinations of model, scope and conversation.",
      ],
      vectorBytes: "Memory used by the semantic cache's vectors, in addition to the keyspace.",
      tableBytes:
        "Memory used by the semantic cache's ID and question lookup tables, in addition to the " +
        "keyspace.",
    }),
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

export function elementIndexMetrics(source: ElementIndex): Metric[] {
  return [
    ...gauges("ferrite_vector_index", () => source, {
      setCount: [
        "sets",
        "Large vector sets that are indexed on this node. The index is built at the first search.",
      ],
      vectorBytes: ["bytes", "Memory used by vector set indexes, in addition to the keyspace."],
    }),
    histogram(
      "ferrite_vector_index_search_duration_seconds",
      "Latency of searches in large vector sets that had to wait for the index to return " +
        "candidates.",
      () => source.searchDurations,
    ),
  ];
}
