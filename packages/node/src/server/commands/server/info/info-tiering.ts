/** INFO tiering */
import { tieringHitRate } from "../../tiering-hit-rate.ts";
import type { ServerView } from "../../server-view.ts";
import type { InfoLine } from "./info-line.ts";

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
