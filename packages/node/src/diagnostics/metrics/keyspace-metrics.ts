/** What is kept: keys and the memory they take. */
import type { KeyspaceApi } from "@ferrite/storage";
import type { Registry } from "prom-client";
import { followGauge } from "./running-counter.ts";

/**
 * What these metrics read. The keyspace is asked for at each scrape, because installing a snapshot puts another one in
 * its place.
 */
export interface KeyspaceMetricsSource {
  keyspace(): Pick<
    KeyspaceApi,
    "size" | "volatileSize" | "usedBytes" | "blockBytes" | "blockBytesMax"
  >;
  /** maxmemory, 0 = no limit. */
  memoryLimitBytes(): number;
  /** Whether there are keys that maxmemory-policy lets go. */
  hasEvictable(): boolean;
}

export function registerKeyspaceMetrics(registry: Registry, source: KeyspaceMetricsSource): void {
  followGauge(
    registry,
    { name: "ferrite_keyspace_keys", help: "Keys in the keyspace." },
    () => source.keyspace().size,
  );
  followGauge(
    registry,
    { name: "ferrite_keyspace_volatile_keys", help: "Keys with an expiry." },
    () => source.keyspace().volatileSize,
  );
  followGauge(
    registry,
    { name: "ferrite_keyspace_used_bytes", help: "Memory used for keys, values and their index." },
    () => source.keyspace().usedBytes,
  );
  followGauge(
    registry,
    { name: "ferrite_keyspace_limit_bytes", help: "The maxmemory setting; 0 means no limit." },
    () => source.memoryLimitBytes(),
  );
  followGauge(
    registry,
    {
      name: "ferrite_keyspace_evicts",
      help: "1 if keys can be evicted at the memory limit; 0 if writes fail with OOM instead.",
    },
    () => (source.hasEvictable() ? 1 : 0),
  );
  followGauge(
    registry,
    {
      name: "ferrite_keyspace_filled_ratio",
      help:
        "Fraction of the addressable space used by keys and values of up to 16 KiB. Writes " +
        "fail with OOM above 15/16.",
    },
    () => {
      const { blockBytes, blockBytesMax } = source.keyspace();
      return blockBytes / blockBytesMax;
    },
  );
}
