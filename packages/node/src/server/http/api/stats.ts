import { z } from "zod";
import type { CommandCounts } from "../../monitoring/statistics.ts";
import type { HttpNode } from "./http-node.ts";
import { route, type HttpRoute } from "./route.ts";

const INSERTS = new Set(["getset", "mset", "msetnx", "psetex", "set", "setex", "setnx"]);
const DELETIONS = new Set(["del", "getdel", "unlink"]);

/** Clients of the ferrocache API expect these counters. Ferrite does not count such events, so they are always 0. */
export const NEVER = {
  replication_forwards: 0,
  replication_failures: 0,
  replication_retries: 0,
  read_repairs: 0,
  read_repair_failures: 0,
  index_rebuilds: 0,
} as const;
const NO_INDEX = { max_nb_connection: 0, ef_construction: 0, ef_search: 0, dimension: null };

const COUNT = z.int().min(0);
export const NEVER_SCHEMA: z.ZodRawShape = Object.fromEntries(
  Object.keys(NEVER).map((name) => [name, COUNT]),
);

const STATS = z.object({
  entry_count: COUNT.describe("Number of keys."),
  wal_path: z.string().describe("Path of the Raft log."),
  hnsw: z
    .object({
      max_nb_connection: COUNT,
      ef_construction: COUNT,
      ef_search: COUNT,
      dimension: COUNT.nullable(),
    })
    .describe("Parameters of the vector index; zeros and null if there is none."),
  namespaces: z.record(z.string(), z.unknown()).describe("Namespaces of the vector index."),
  counters: z
    .object({
      queries_total: COUNT.describe("Key lookups by read commands."),
      queries_hit: COUNT,
      queries_miss: COUNT,
      hit_rate: z.number().min(0).max(1),
      inserts_total: COUNT.describe("Calls of SET, MSET and related commands."),
      deletions_total: COUNT.describe("Calls of DEL, UNLINK and GETDEL."),
      expirations_total: COUNT,
      evictions_total: COUNT,
      exact_match_hits_total: COUNT.describe("Keyspace hits, all of which are exact matches."),
      compactions: COUNT.describe("Snapshots after which the log was compacted."),
      ...NEVER_SCHEMA,
      invalidations_total: COUNT,
    })
    .describe("Counters since the node started, or since CONFIG RESETSTAT."),
  keys_with_expiry: COUNT,
  keyspace_bytes: COUNT,
  log_bytes: COUNT.describe("Size of the log entries that are cached in memory."),
  clients: COUNT,
  commands_processed: COUNT,
  uptime_seconds: COUNT,
});

export const statsRoute: HttpRoute = route({
  method: "GET",
  path: "/stats",
  summary: "Get this node's statistics",
  description: "A summary for this node. Use /metrics for dashboards and alerts.",
  scopes: ["read", "admin"],
  command: "info",
  answer: STATS,
  run: ({ node }) => stats(node),
});

function stats(node: HttpNode): z.infer<typeof STATS> {
  const { server } = node;
  const { counters, replica } = server;
  const { keyspace } = replica;
  const { keyspaceHits: hits, keyspaceMisses: misses } = counters;
  const commands = server.statistics.commands();
  return {
    entry_count: keyspace.size,
    wal_path: node.dataDirectory,
    hnsw: NO_INDEX,
    namespaces: {},
    counters: {
      queries_total: hits + misses,
      queries_hit: hits,
      queries_miss: misses,
      hit_rate: hits === 0 ? 0 : hits / (hits + misses),
      inserts_total: callsOf(INSERTS, commands),
      deletions_total: callsOf(DELETIONS, commands),
      expirations_total: counters.expiredKeys,
      evictions_total: counters.evictedKeys,
      exact_match_hits_total: hits,
      compactions: node.snapshotsTaken(),
      ...NEVER,
      invalidations_total: 0,
    },
    keys_with_expiry: keyspace.volatileSize,
    keyspace_bytes: keyspace.dataBytes,
    log_bytes: replica.logBytes(),
    clients: server.clientCount,
    commands_processed: counters.commandsProcessed,
    uptime_seconds: Math.floor((server.nowMs() - server.startedAtMs) / 1000),
  };
}

function callsOf(names: ReadonlySet<string>, commands: readonly CommandCounts[]): number {
  return commands.reduce((sum, { name, calls }) => (names.has(name) ? sum + calls : sum), 0);
}
