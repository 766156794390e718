/**
 * Semantic cache metrics under ferrocache's names, so that its dashboards keep working. Its namespace labels are
 * omitted, because they contain tenant names and metrics need no authentication.
 */
import { Registry } from "prom-client";
import type { SemanticCacheCounts } from "../../server/http/semantic-cache/cache-counts.ts";
import { counter, counters, gauge, histogram, registerMetrics } from "./metric.ts";

export interface FerrocacheMetricsSource {
  readonly counts: SemanticCacheCounts;
  readonly entryCount: () => number;
  readonly compactions: () => number;
  readonly members: () => readonly { readonly connected: boolean }[];
}

/** Always 0, because Raft replicates the entries and Ferrite has no ring or read repair. */
const NEVER = [
  "replication_forwards",
  "replication_failures",
  "replication_retries",
  "ring_changes",
  "read_repairs",
  "read_repair_failures",
  "index_rebuilds",
] as const;

export function createFerrocacheRegistry(source: FerrocacheMetricsSource): Registry {
  const registry = new Registry();
  const { counts } = source;
  const queries = (): number => counts.hits + counts.misses;
  const silent = (): number => source.members().filter(({ connected }) => !connected).length;
  registerMetrics(registry, [
    counter("ferrocache_queries_total", "Queries.", queries),
    ...counters("ferrocache", () => counts, {
      hits: ["queries_hit", "Semantic cache hits."],
      misses: ["queries_miss", "Semantic cache misses."],
      exactHits: ["exact_match_hits", "Semantic cache hits by exact match of the question text."],
      inserts: "Semantic cache entries inserted.",
      deletions: "Semantic cache entries deleted by ID.",
      invalidations: "Semantic cache entries invalidated by similarity.",
    }),
    counter(
      "ferrocache_compactions_total",
      "Snapshots after which the log was compacted.",
      source.compactions,
    ),
    ...NEVER.map((name) =>
      counter(
        `ferrocache_${name}_total`,
        "Always 0. Exists for compatibility with ferrocache.",
        () => 0,
      ),
    ),
    gauge(
      "ferrocache_hit_rate",
      "Fraction of semantic cache queries that were hits.",
      () => counts.hits / (queries() || 1),
    ),
    gauge("ferrocache_index_entries", "Semantic cache entries on this node.", source.entryCount),
    gauge("ferrocache_cluster_nodes", "Number of cluster members.", () => source.members().length),
    gauge("ferrocache_ring_members", "Number of cluster members.", () => source.members().length),
    gauge("ferrocache_peers_dead", "Members that are not connected to this node.", silent),
    histogram(
      "ferrocache_query_duration_seconds",
      "Latency of semantic cache queries.",
      () => counts.queryDurations,
    ),
    histogram(
      "ferrocache_insert_duration_seconds",
      "Latency of semantic cache inserts.",
      () => counts.insertDurations,
    ),
  ]);
  return registry;
}
