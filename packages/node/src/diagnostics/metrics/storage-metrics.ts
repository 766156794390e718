/** Metrics of the keyspace, the values on disk, the data volume, backups and encryption at rest. */
import type { DiskSpace as VolumeSpace } from "../../platform/os/disk-space.ts";
import { setTimeout as sleep } from "node:timers/promises";
import type { KeyspaceApi } from "@ferrite/storage";
import { Gauge, type Metric } from "prom-client";
import { counters, gauge, gaugeBy, gauges } from "./metric.ts";
import type { AtRestStatus, AtRestView } from "../../security/encryption-at-rest/at-rest-view.ts";
import type { ReplicaView } from "../../cluster/replica/replica-view.ts";

export type TieringMetricsSource = Pick<ReplicaView, "tiering">;

export function tieringMetrics(source: TieringMetricsSource): Metric[] {
  return [
    ...gauges("ferrite_tiering", () => source.tiering(), {
      maxDiskBytes: ["limit_bytes", "The maxdisk setting; 0 means that no values move to disk."],
      hotBytes: "Memory used by keys, their index and the values that are not cold.",
      coldBytes: "Total length of the cold values, which maxdisk limits.",
      coldKeys: "The number of cold values and pages.",
      diskBytes: "Size of this node's segment files.",
      reclaimableBytes:
        "Space in segment files that no key refers to. Compaction and snapshots free it.",
      segments: "Segment files on this node.",
      missingSegments: "Segments that are corrupt or missing on this node.",
      cacheBytes: "Memory used by cached cold values and unwritten segments.",
      isExhausted: [
        "exhausted",
        "1 while tiering is on but can free no memory, because maxdisk is reached or no value is eligible, and no key can be evicted.",
      ],
    }),
    ...counters("ferrite_tiering", () => source.tiering(), {
      cacheHits: "Cold values that requests found in memory.",
      cacheMisses: "Cold values that were read from disk.",
      blockingReads: "Reads of cold values that blocked the event loop.",
      writtenBytes: "Bytes written to segment files, including compaction.",
      fetchedSegments: "Segments fetched from peers to repair or catch up.",
    }),
  ];
}

/** The keyspace is fetched at each scrape, because installing a snapshot replaces it. */
export interface KeyspaceMetricsSource {
  keyspace(): Pick<
    KeyspaceApi,
    "size" | "volatileSize" | "dataBytes" | "blockBytes" | "blockBytesMax"
  >;
  /** maxmemory, 0 = no limit. */
  memoryLimitBytes(): number;
  /** Whether `maxmemory-policy` allows any key to be evicted. */
  hasEvictable(): boolean;
}

export function keyspaceMetrics(source: KeyspaceMetricsSource): Metric[] {
  return [
    ...gauges("ferrite_keyspace", () => source.keyspace(), {
      size: ["keys", "Keys in the keyspace."],
      volatileSize: ["volatile_keys", "Keys with an expiry."],
      dataBytes: [
        "used_bytes",
        "Memory used for keys, values and their index. It counts towards maxmemory.",
      ],
    }),
    gauge("ferrite_keyspace_limit_bytes", "The enforced maxmemory; 0 means no limit.", () =>
      source.memoryLimitBytes(),
    ),
    gauge(
      "ferrite_keyspace_evicts",
      "1 if keys can be evicted at the memory limit; 0 if writes fail with OOM instead.",
      () => source.hasEvictable(),
    ),
    gauge(
      "ferrite_keyspace_filled_ratio",
      "Fraction of the addressable space used by keys and values of up to 16 KiB. Writes " +
        "fail with OOM above 15/16.",
      () => {
        const { blockBytes, blockBytesMax } = source.keyspace();
        return blockBytes / blockBytesMax;
      },
    ),
  ];
}

type DiskSpace = Omit<VolumeSpace, "lacksFiles">;

export interface DiskMetricsSource {
  space(): Promise<DiskSpace>;
  /** Whether writes are rejected for lack of disk space or file descriptors. */
  isShort(): boolean;
}

/** A hung disk must not block the rest of the scrape. */
const DISK_QUERY_MS_MAX = 250;

export function diskMetrics(disk: DiskMetricsSource): Metric[] {
  // Concurrent callers share one query. An error or a timeout gives null, so that a failing disk does not fail the whole scrape.
  let query: Promise<DiskSpace | null> | null = null;
  const spaceInTime = (): Promise<DiskSpace | null> => {
    query ??= disk
      .space()
      .catch(() => null)
      .finally(() => (query = null));
    return Promise.race([query, sleep(DISK_QUERY_MS_MAX, null, { ref: false })]);
  };
  const spaceGauge = (name: string, help: string, field: keyof DiskSpace): Metric =>
    new Gauge({
      name,
      help,
      registers: [],
      async collect() {
        const space = await spaceInTime();
        // An unknown value is omitted from the scrape.
        this.remove();
        if (space !== null) this.set(space[field]);
      },
    });
  return [
    spaceGauge(
      "ferrite_disk_free_bytes",
      "Free space available to this node on its data volume.",
      "freeBytes",
    ),
    spaceGauge("ferrite_disk_size_bytes", "Size of this node's data volume.", "sizeBytes"),
    gauge(
      "ferrite_disk_short",
      "1 while writes are rejected (NOSPACE) because the log has run out of disk space or " +
        "file descriptors.",
      () => disk.isShort(),
    ),
  ];
}

export interface BackupMetricsSource {
  lastStoredMs(): number;
  archiveDueMs(): number;
}

export function backupMetrics(source: BackupMetricsSource): Metric[] {
  return [
    gauge(
      "ferrite_backup_last_success_timestamp_seconds",
      "Unix time when a backup read from this node was last stored; 0 if none since it started.",
      () => source.lastStoredMs() / 1000,
    ),
    gauge(
      "ferrite_backup_archive_due_timestamp_seconds",
      "Unix time by which the log archiver that last read from this node must store the log again; 0 if none has since it started.",
      () => source.archiveDueMs() / 1000,
    ),
  ];
}

export type AtRestMetricsSource = Pick<AtRestView, "status">;

const STATES = ["encrypted", "outdated", "plain"] as const;

export function atRestMetrics(source: AtRestMetricsSource): Metric[] {
  const status = (): AtRestStatus => source.status();
  const byState = (field: "files" | "bytes", what: string): Metric =>
    gaugeBy(
      "state",
      `ferrite_at_rest_${field}`,
      `${what} with user data, by state at the last scan: encrypted with the newest node ` +
        "key, with an older key, or unencrypted.",
      () => STATES.map((state) => [state, status()[state][field]]),
    );
  return [
    gauge(
      "ferrite_at_rest_encryption",
      "1 when log, snapshots and the ACL file are encrypted.",
      () => status().enabled,
    ),
    gauge(
      "ferrite_at_rest_rewriting",
      "1 while files are being re-encrypted with the newest node key.",
      () => status().isRewriting,
    ),
    gauge(
      "ferrite_at_rest_rewriting_failing",
      "1 while re-encryption of files is failing.",
      () => status().failure !== null,
    ),
    gauge(
      "ferrite_at_rest_key_usable",
      "1 if the last use of the key-encryption key succeeded.",
      () => status().enabled && status().keyFailure === null,
    ),
    gauge(
      "ferrite_at_rest_node_keys",
      "Node keys that may still be needed to decrypt files.",
      () => status().nodeKeyIds.length,
    ),
    byState("files", "Files"),
    byState("bytes", "Bytes of files"),
    ...counters("ferrite_at_rest", () => status(), {
      rewraps: "Times the keyring was wrapped with a key-encryption key.",
      rewrapFailures: "Failed attempts to wrap the keyring.",
    }),
  ];
}
