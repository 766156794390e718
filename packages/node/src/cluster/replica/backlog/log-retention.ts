/**
 * Decides how much of the applied log is retained: the newest entries in memory, and on disk those that followers and archivers lack.
 *
 *    removed | on disk alone ................ | in memory too |
 *            ^ removedIndex    ^ a snapshot
 */
import type { Index } from "@ferrite/raft";
import { ReplicaPart, type ReplicaContext } from "../context/context.ts";

/** For an active follower, the log is kept for this many snapshot intervals, since a snapshot may have to be taken, sent and loaded. */
export const BACKLOG_SNAPSHOTS_MAX = 4;

/** For a client that reads the log, such as an archiver, it is kept as for an active follower, but at least up to this size. */
export const READER_BACKLOG_BYTES: number = 1024 * 1024 * 1024;

/** The cache is released when no entry has been applied for this long. */
export const CACHE_IDLE_MS = 10_000;
/** A smaller cache is not worth the garbage collection that frees it. */
export const RELEASED_BYTES_MIN: number = 8 * 1024 * 1024;

interface RetentionContext extends ReplicaContext {
  readonly snapshots: {
    readonly thresholdBytes: number;
    readonly backups: { readonly neededAfter: Index };
  };
}

export class LogRetention extends ReplicaPart<RetentionContext> {
  /** Entries up to this index may have been deleted from the disk. */
  removedIndex: Index = 0;
  readerBacklogBytes: number = READER_BACKLOG_BYTES;
  #idleIndex: Index = 0;
  #idleSinceMs = 0;
  #snapshotIndex: Index = 0;
  /** The ranges that were evicted from memory but are still on disk, oldest first. */
  #stretches: { readonly lastIndex: Index; readonly sizeBytes: number }[] = [];

  /** Keeps the entries held in memory within their limit. */
  trimCache(appliedIndex: Index): void {
    const { core, limits } = this.replica;
    if (core.logBytes() <= limits.logCacheBytesMax) return;
    const { firstIndex } = core.status();
    const lastIndex = firstIndex + Math.floor((appliedIndex - firstIndex) / 2);
    if (lastIndex >= firstIndex) this.#evictTo(lastIndex);
  }

  /** Once a tick. Empties the cache of an idle node, unless a follower may need it. */
  releaseIdleCache(appliedIndex: Index, nowMs: number): void {
    if (appliedIndex !== this.#idleIndex) {
      this.#idleIndex = appliedIndex;
      this.#idleSinceMs = nowMs;
    }
    if (nowMs - this.#idleSinceMs < CACHE_IDLE_MS) return;
    const { core, cacheMemory } = this.replica;
    if (core.logBytes() < RELEASED_BYTES_MIN) return;
    for (const { matchIndex } of core.status().progress.values()) {
      if (matchIndex < appliedIndex) return;
    }
    this.#evictTo(appliedIndex);
    cacheMemory.release();
  }

  #evictTo(lastIndex: Index): void {
    const { core } = this.replica;
    const heldBytes = core.logBytes();
    core.compact(lastIndex);
    const sizeBytes = heldBytes - core.logBytes();
    if (sizeBytes > 0) this.#stretches.push({ lastIndex, sizeBytes });
  }

  /** A snapshot at `index` has become durable. */
  covered(index: Index): void {
    this.#snapshotIndex = index;
    this.trimDisk();
  }

  /** Once a tick. */
  trimDisk(): void {
    if (this.removedIndex >= this.#snapshotIndex) return;
    const index = Math.min(this.#snapshotIndex, this.#unwantedIndex());
    if (index <= this.removedIndex) return;
    this.removedIndex = index;
    this.#stretches = this.#stretches.filter(({ lastIndex }) => lastIndex > index);
    this.replica.ports.log.compact(index);
  }

  /** The last index that may be deleted. For an inactive follower, only one snapshot interval of log is retained. */
  #unwantedIndex(): Index {
    const replica = this.replica;
    if (replica.service.isDiskFull) return Infinity;
    const { thresholdBytes, backups } = replica.snapshots;
    const readerBytes = Math.max(this.readerBacklogBytes, thresholdBytes * BACKLOG_SNAPSHOTS_MAX);
    let index = Math.max(backups.neededAfter, this.#indexBefore(readerBytes));
    for (const { matchIndex, active } of replica.core.status().progress.values()) {
      const bytesMax = thresholdBytes * (active ? BACKLOG_SNAPSHOTS_MAX : 1);
      index = Math.min(index, Math.max(matchIndex, this.#indexBefore(bytesMax)));
    }
    return index;
  }

  /** The index after which at most `bytesMax` of the log is on disk only. */
  #indexBefore(bytesMax: number): Index {
    let keptBytes = 0;
    return (
      this.#stretches.findLast(({ sizeBytes }) => (keptBytes += sizeBytes) > bytesMax)?.lastIndex ??
      0
    );
  }
}
