/**
 * The numbers of answers under the names that ferrocache has for them, so that its dashboards go on working. Without its labels for places:
 * these hold names of tenants, and everybody may ask for metrics.
 */
import { Registry } from "prom-client";
import type { AnswerCounts } from "../../server/http/semantic-cache/answer-counts.ts";
import { DurationHistogram } from "./duration-histogram.ts";
import { followCounter, followGauge } from "./running-counter.ts";

export interface FerrocacheMetricsSource {
  readonly counts: AnswerCounts;
  /** Answers that this node has. */
  readonly entryCount: () => number;
  readonly compactions: () => number;
  readonly members: () => readonly { readonly connected: boolean }[];
}

/** What never happens here: every node has all answers, and nothing is forwarded or repaired by itself. */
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
  const count = (name: string, help: string, read: () => number): void =>
    followCounter(registry, { name: `ferrocache_${name}_total`, help }, read);
  const show = (name: string, help: string, read: () => number): void =>
    followGauge(registry, { name: `ferrocache_${name}`, help }, read);
  const queries = (): number => counts.hits + counts.misses;
  count("queries", "Queries.", queries);
  count("queries_hit", "Semantic cache hits.", () => counts.hits);
  count("queries_miss", "Semantic cache misses.", () => counts.misses);
  count(
    "exact_match_hits",
    "Semantic cache hits by exact match of the question text.",
    () => counts.exactHits,
  );
  count("inserts", "Semantic cache entries inserted.", () => counts.inserts);
  count("deletions", "Semantic cache entries deleted by ID.", () => counts.deletions);
  count(
    "invalidations",
    "Semantic cache entries invalidated by similarity.",
    () => counts.invalidations,
  );
  count("compactions", "Snapshots after which the log was compacted.", source.compactions);
  for (const name of NEVER)
    count(name, "Always 0. Exists for compatibility with ferrocache.", () => 0);
  show(
    "hit_rate",
    "Fraction of semantic cache queries that were hits.",
    () => counts.hits / (queries() || 1),
  );
  show("index_entries", "Semantic cache entries on this node.", source.entryCount);
  show("cluster_nodes", "Number of cluster members.", () => source.members().length);
  show("ring_members", "Number of cluster members.", () => source.members().length);
  const silent = (): number => source.members().filter(({ connected }) => !connected).length;
  show("peers_dead", "Members that are not connected to this node.", silent);
  const durations = [
    ["query", "Latency of semantic cache queries.", counts.queryDurations],
    ["insert", "Latency of semantic cache inserts.", counts.insertDurations],
  ] as const;
  for (const [name, help, taken] of durations) {
    const text = { name: `ferrocache_${name}_duration_seconds`, help };
    registry.registerMetric(new DurationHistogram(text, () => taken));
  }
  return registry;
}
