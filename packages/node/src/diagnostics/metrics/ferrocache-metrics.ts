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
  count("queries_hit", "Queries with an answer.", () => counts.hits);
  count("queries_miss", "Queries without one.", () => counts.misses);
  count("exact_match_hits", "Hits by the text of the question.", () => counts.exactHits);
  count("inserts", "Answers that were kept.", () => counts.inserts);
  count("deletions", "Answers that were deleted by id.", () => counts.deletions);
  count("invalidations", "Answers that were deleted by meaning.", () => counts.invalidations);
  count("compactions", "Snapshots, behind which the log was cut.", source.compactions);
  for (const name of NEVER) count(name, "Always 0: there is nothing of the kind.", () => 0);
  show("hit_rate", "Part of the queries with an answer.", () => counts.hits / (queries() || 1));
  show("index_entries", "Answers that this node has.", source.entryCount);
  show("cluster_nodes", "Members of the cluster.", () => source.members().length);
  show("ring_members", "The same.", () => source.members().length);
  const silent = (): number => source.members().filter(({ connected }) => !connected).length;
  show("peers_dead", "Members without a link to this node.", silent);
  const durations = [
    ["query", "How long queries took.", counts.queryDurations],
    ["insert", "How long inserts took.", counts.insertDurations],
  ] as const;
  for (const [name, help, taken] of durations) {
    const text = { name: `ferrocache_${name}_duration_seconds`, help };
    registry.registerMetric(new DurationHistogram(text, () => taken));
  }
  return registry;
}
