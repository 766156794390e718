/**
 * Semantic cache statistics in the formats of ferrocache's /stats and /admin/entry-stats. Only `semantic-cache-port` serves the former
 * under that path.
 */
import { NEVER, NEVER_SCHEMA } from "./stats.ts";
import { z } from "zod";
import {
  namespacePrefix,
  readCacheEntryKey,
  type CacheNamespace,
} from "../../../search/semantic-cache/cache-namespace.ts";
import type { NamespaceFacts } from "../../../search/semantic-cache/cache-view.ts";
import {
  FERROCACHE_STATS_PATH,
  type CacheCaller,
} from "../semantic-cache/semantic-cache-backend.ts";
import { cacheCallerOf, IGNORED_QUERY } from "./semantic-cache.ts";
import { route, type Caller, type HttpRoute } from "./route.ts";
import type { HttpNode } from "./http-node.ts";
import type { SemanticCacheService } from "../semantic-cache/cache-service.ts";

export const SHOWN_CACHE_ENTRIES_MAX = 10;
export const SHOWN_NAMESPACES_MAX = 1000;
const PREVIEW_CHARACTERS = 50;

const COUNT = z.int().min(0);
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
      ...NEVER_SCHEMA,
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
  const namespaces = byName(places, answers).map(({ name, facts, used }) => [
    name,
    {
      entry_count: facts.reduce((sum, one) => sum + one.count, 0),
      dimension: facts[0].dimensions,
      oldest_entry_ts: null,
      newest_entry_ts: null,
      total_accesses: used.reduce((sum, one) => sum + one.count, 0),
      evicted_ghost_count: 0,
    },
  ]);
  const queries = counts.hits + counts.misses;
  return {
    entry_count: count,
    wal_path: node.dataDirectory,
    hnsw: { max_nb_connection: 0, ef_construction: 0, ef_search: 0, dimension },
    namespaces: Object.fromEntries(namespaces),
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

/** Groups the namespaces by their displayed name, each with the uses of its entries. */
function byName(places: readonly NamespaceFacts[], service: SemanticCacheService) {
  const uses = service.uses.byNamespace();
  const named = Map.groupBy(places, ({ place }) => namespaceName(place));
  return Array.from(named, ([name, facts]) => {
    const used = facts.flatMap(({ place }) => uses.get(namespacePrefix(place)) ?? []);
    return { name, facts, used };
  });
}

/** Rate-limited like the admin routes, because it reads up to thousands of entries. */
export const entryStatsRoute: HttpRoute = route({
  query: IGNORED_QUERY,
  method: "GET",
  path: "/admin/entry-stats",
  summary: "List the most frequently used entries",
  description: "Counts the hits on this node since it started.",
  scopes: ["admin"],
  command: "get",
  answer: z.object({
    namespaces: z.record(
      z.string(),
      z.object({
        top_entries: z.array(
          z.object({
            uuid: z.string(),
            access_count: z.int(),
            last_accessed_at: z.int().describe("Unix time in seconds."),
            query_text_preview: z.string(),
          }),
        ),
      }),
    ),
  }),
  run: ({ node, caller }) => mostUsed(node.answers, cacheCallerOf(caller)),
});

async function mostUsed(service: SemanticCacheService, asker: CacheCaller) {
  const { places } = await service.census(asker, SHOWN_NAMESPACES_MAX);
  const shown = byName(places, service).map(async ({ name, used }) => {
    const most = used
      .toSorted((one, other) => other.count - one.count)
      .slice(0, SHOWN_CACHE_ENTRIES_MAX);
    const entries = await Promise.all(most.map(({ key }) => service.read(asker, key)));
    const described = most.flatMap(({ key, count, lastAtMs }, at) =>
      entries[at] === null
        ? []
        : {
            uuid: readCacheEntryKey(key)!.id,
            access_count: count,
            last_accessed_at: Math.floor(lastAtMs / 1000),
            query_text_preview: previewOf(entries[at].question),
          },
    );
    return [name, { top_entries: described }] as const;
  });
  return { namespaces: Object.fromEntries(await Promise.all(shown)) };
}

function previewOf(question: string): string {
  // A code point takes at most two UTF-16 units.
  const characters = Array.from(question.slice(0, 2 * PREVIEW_CHARACTERS + 2));
  const isWhole = characters.length <= PREVIEW_CHARACTERS;
  return isWhole ? question : `${characters.slice(0, PREVIEW_CHARACTERS).join("")}...`;
}

/**
 * ferrocache's name for a namespace. It is for display only: two namespaces may share a name, and are then listed
 * together.
 */
function namespaceName({ model, scope, conversation }: CacheNamespace): string {
  const ofScope = scope === "" ? model : `${model}::${scope}`;
  return conversation === "" ? ofScope : `${ofScope}::conv_${conversation}`;
}
