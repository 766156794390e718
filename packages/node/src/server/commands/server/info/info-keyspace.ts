/** INFO keyspace and INFO tiering. */
import { DATABASES, type KeyspaceApi } from "@ferrite/storage";
import type { ServerView } from "../../server-view.ts";
import type { InfoLine } from "./printed-section.ts";
import { tieringHitRate } from "../../tiering-hit-rate.ts";
import { hasRedis812 } from "../../../../engine/replay/level-rules.ts";

export function tieringLines(server: ServerView): readonly InfoLine[] {
  const facts = server.replica.tiering();
  return [
    ["maxdisk", facts.maxDiskBytes],
    ["tiering_exhausted", Number(facts.isExhausted)],
    ["tiering_hot_bytes", facts.hotBytes],
    ["tiering_cold_bytes", facts.coldBytes],
    ["tiering_cold_keys", facts.coldKeys],
    ["tiering_disk_bytes", facts.diskBytes],
    ["tiering_reclaimable_bytes", facts.reclaimableBytes],
    ["tiering_segments", facts.segments],
    ["tiering_missing_segments", facts.missingSegments],
    ["tiering_fetched_segments", facts.fetchedSegments],
    ["tiering_written_bytes", facts.writtenBytes],
    ["tiering_cache_bytes", facts.cacheBytes],
    ["tiering_cache_hits", facts.cacheHits],
    ["tiering_cache_misses", facts.cacheMisses],
    ["tiering_blocking_reads", facts.blockingReads],
    ["tiering_hit_rate", tieringHitRate(server).toFixed(4)],
  ];
}

export function keyspaceLines({ replica }: ServerView): readonly InfoLine[] {
  const { keyspace } = replica;
  return databaseLines(keyspace, (database) =>
    keyspace.averageTtlMs(replica.logicalNowMs(), database),
  );
}

export function databaseLines(
  keyspace: KeyspaceApi,
  averageTtlMsOf: (database: number) => number,
  featureLevel?: number,
): readonly InfoLine[] {
  const lines: InfoLine[] = [];
  for (let database = 0; database < DATABASES; database++) {
    const keys = keyspace.sizeOf(database);
    if (keys === 0) continue;
    const expires = keyspace.volatileSizeOf(database);
    const averageTtlMs = Math.round(averageTtlMsOf(database));
    const subexpiry = `,subexpiry=${keyspace.deadlines.calendar.countOf(database)}`;
    const line = `keys=${keys},expires=${expires},avg_ttl=${averageTtlMs}`;
    lines.push([`db${database}`, hasRedis812(featureLevel) ? line + subexpiry : line]);
  }
  return lines;
}
