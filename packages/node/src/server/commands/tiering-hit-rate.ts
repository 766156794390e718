import type { ServerView } from "./server-view.ts";

/** The share of key lookups since the node started that needed no disk read, from 0 to 1. */
export function tieringHitRate(server: Pick<ServerView, "replica" | "counters">): number {
  // CONFIG RESETSTAT does not reset the cache misses, so the hits from before it count too.
  const lookups = server.counters.keyspaceHits + server.counters.keyspaceHitsBeforeReset;
  return Math.max(0, 1 - server.replica.tiering().cacheMisses / Math.max(1, lookups));
}
