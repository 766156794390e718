/** Metrics of the values that have moved to disk. */
import type { Metric } from "prom-client";
import type { ReplicaView } from "../../cluster/replica/replica-view.ts";
import type { TieringFacts } from "../../cluster/replica/tiering/tiering-facts.ts";
import { counter, gauge } from "./metric.ts";

export type TieringMetricsSource = Pick<ReplicaView, "tiering">;

type Row = readonly [field: keyof TieringFacts, name: string, help: string];

const GAUGES: readonly Row[] = [
  ["maxDiskBytes", "limit_bytes", "The maxdisk setting; 0 means that no values move to disk."],
  ["hotBytes", "hot_bytes", "Memory used by keys, their index and the values that are not cold."],
  ["coldBytes", "cold_bytes", "Total length of the cold values, which maxdisk limits."],
  ["coldKeys", "cold_keys", "The number of cold values and pages."],
  ["diskBytes", "disk_bytes", "Size of this node's segment files."],
  [
    "reclaimableBytes",
    "reclaimable_bytes",
    "Space in segment files that no key refers to. Compaction and snapshots free it.",
  ],
  ["segments", "segments", "Segment files on this node."],
  ["missingSegments", "missing_segments", "Segments that are corrupt or missing on this node."],
  ["cacheBytes", "cache_bytes", "Memory used by cached cold values and unwritten segments."],
  [
    "isExhausted",
    "exhausted",
    "1 while tiering is on but can free no memory, because maxdisk is reached or no value is eligible, and no key can be evicted.",
  ],
];

const COUNTERS: readonly Row[] = [
  ["cacheHits", "cache_hits", "Cold values that requests found in memory."],
  ["cacheMisses", "cache_misses", "Cold values that were read from disk."],
  ["blockingReads", "blocking_reads", "Reads of cold values that blocked the event loop."],
  ["writtenBytes", "written_bytes", "Bytes written to segment files, including compaction."],
  ["fetchedSegments", "fetched_segments", "Segments fetched from peers to repair or catch up."],
];

export function tieringMetrics(source: TieringMetricsSource): Metric[] {
  const reader = (field: keyof TieringFacts) => (): number => Number(source.tiering()[field]);
  return [
    ...GAUGES.map(([field, name, help]) => gauge(`ferrite_tiering_${name}`, help, reader(field))),
    ...COUNTERS.map(([field, name, help]) =>
      counter(`ferrite_tiering_${name}_total`, help, reader(field)),
    ),
  ];
}
