/**
 * Semantic cache statistics in the format of ferrocache's /stats. Only `semantic-cache-port` serves them under that
 * path.
 */
import { z } from "zod";
import { namespacePrefix } from "../../../search/semantic-cache/cache-namespace.ts";
import type { NamespaceFacts } from "../../../search/semantic-cache/cache-view.ts";
import type { UsedKey } from "../semantic-cache/entry-uses.ts";
import { namespaceName, SHOWN_NAMESPACES_MAX } from "../semantic-cache/used-entries.ts";
import { FERROCACHE_STATS_PATH } from "../semantic-cache/stats-path.ts";
import { cacheCallerOf } from "./semantic-cache.ts";
import type { Caller } from "./caller.ts";
import type { HttpNode } from "./http-node.ts";
import { route, type HttpRoute } from "./route.ts";

const COUNT = z.int().min(0);
/** Clients of the ferrocache API expect these fields. Ferrite does not count such events, so they are always 0. */
const NEVER = {
  replication_forwards: 0,
  replication_failures: 0,
  replication_retries: 0,
  read_repairs: 0,
  read_repair_failures: 0,
  index_rebuilds: 0,
} as const;

const PLACE = z.object({
  entry_count: COUNT,
  dimension: COUNT,
  oldest_entry_ts: z.null().describe("Always null: Ferrite does not track this."),
  newest_entry_ts: z.null(),
  total_accesses: COUNT.describe("Hits on the entries that this node served most recently."),
  evicted_ghost_count: COUNT.describe("Always 0: deleted entries are removed completely."),
});

const STATS = z.object({
  entry_count: COUNT,
  wal_path: z.string().describe("Path of the Raft log."),
  hnsw: z.object({
    max_nb_connection: COUNT,
    ef_construction: COUNT,
    ef_search: COUNT,
    dimension: COUNT.nullable().describe(
      "The embedding dimension, or null if there is none or more than one.",
    ),
  }),
  namespaces: z.record(z.string(), PLACE),
  counters: z
    .object({
      queries_total: COUNT,
      queries_hit: COUNT,
      queries_miss: COUNT,
      hit_rate: z.number().min(0).max(1),
      inserts_total: COUNT,
      deletions_total: COUNT,
      invalidations_total: COUNT,
      exact_match_hits_total: COUNT,
      expirations_total: COUNT.describe("Expired keys in the whole keyspace."),
      evictions_total: COUNT.describe("Evicted keys in the whole keyspace."),
      compactions: COUNT,
      ...Object.fromEntries(Object.keys(NEVER).map((name) => [name, COUNT])),
    })
    .describe("Counters since the node started."),
});

export const cacheStatsRoute: HttpRoute = route({
  method: "GET",
  path: FERROCACHE_STATS_PATH,
  summary: "Get semantic cache statistics for this node",
  description:
    "Uses the format of ferrocache's /stats. On `semantic-cache-port`, it is served at /stats.",
  scopes: ["read", "admin"],
  command: "info",
  answer: STATS,
  run: ({ node, caller }) => stats(node, caller),
});

async function stats(node: HttpNode, caller: Caller): Promise<z.infer<typeof STATS>> {
  const { answers, server } = node;
  const { counts } = answers;
  const { count, places } = await answers.census(cacheCallerOf(caller), SHOWN_NAMESPACES_MAX);
  const dimensions = new Set(places.map((place) => place.dimensions));
  const [dimension = null] = dimensions.size === 1 ? dimensions : [];
  const queries = counts.hits + counts.misses;
  return {
    entry_count: count,
    wal_path: node.dataDirectory,
    hnsw: { max_nb_connection: 0, ef_construction: 0, ef_search: 0, dimension },
    namespaces: namespacesOf(places, answers.uses.byNamespace()),
    counters: {
      queries_total: queries,
      queries_hit: counts.hits,
      queries_miss: counts.misses,
      hit_rate: counts.hits / (queries || 1),
      inserts_total: counts.inserts,
      deletions_total: counts.deletions,
      invalidations_total: counts.invalidations,
      exact_match_hits_total: counts.exactHits,
      expirations_total: server.counters.expiredKeys,
      evictions_total: server.counters.evictedKeys,
      compactions: node.snapshotsTaken(),
      ...NEVER,
    },
  };
}

function namespacesOf(
  places: readonly NamespaceFacts[],
  uses: ReadonlyMap<string, readonly UsedKey[]>,
): z.infer<typeof STATS>["namespaces"] {
  const named = Map.groupBy(places, ({ place }) => namespaceName(place));
  const described = Array.from(named, ([name, ofName]) => {
    const used = ofName.flatMap(({ place }) => uses.get(namespacePrefix(place)) ?? []);
    const facts = {
      entry_count: ofName.reduce((sum, { count }) => sum + count, 0),
      dimension: ofName[0].dimensions,
      oldest_entry_ts: null,
      newest_entry_ts: null,
      total_accesses: used.reduce((sum, [, { count }]) => sum + count, 0),
      evicted_ghost_count: 0,
    };
    return [name, facts] as const;
  });
  return Object.fromEntries(described);
}
