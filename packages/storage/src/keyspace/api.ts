/**
 * The in-memory keyspace. It has no clock or randomness of its own. Keys are byte ranges of the caller's buffer, so a command never
 * converts a key to a string.
 *
 * Every call that depends on expiry takes `nowMs`: the log entry's time in apply, and the node's estimate of the leader's clock in reads.
 * Reads never remove anything. Only apply removes expired keys, when a write accesses them or an expiry entry names them, so all replicas
 * hold the same bytes.
 */

import type { ColdEntries } from "./cold/cold-entries.ts";
import type { ColdValues } from "./cold/ports.ts";
import type { BroughtUse, UseCounting } from "./entries/access-clock.ts";
import type { KeyPrefetcher } from "./entries/key-prefetcher.ts";
import type { ByteRange, EntryRef, KeyspaceSnapshot, TouchMemory } from "./entries/ports.ts";
import type { CollectionLimits } from "./values/collection-limits.ts";
import type { Hashes } from "./values/hash/hashes.ts";
import type { Lists } from "./values/list/lists.ts";
import type { Sets } from "./values/set/sets.ts";
import type { Sketches } from "./values/sketches.ts";
import type { SortedSets } from "./values/sorted-set/sorted-sets.ts";
import type { Streams } from "./values/stream/streams.ts";
import type { ValueType } from "./values/value-type.ts";
import type { VectorSets } from "./values/vector-set/vector-sets.ts";
import type { Journal } from "./journal.ts";
import type { Sizes } from "./sizes.ts";

export type { ByteRange, EntryRef, KeyspaceSnapshot, SnapshotBytes } from "./entries/ports.ts";
export type { ColdPlace, ColdRecord, ColdSegment, ColdValues } from "./cold/ports.ts";
export type { UseCounting } from "./entries/access-clock.ts";
export type { KeyObserver } from "./entries/key-observer.ts";
export type { KeyPrefetcher } from "./entries/key-prefetcher.ts";
export { ValueType } from "./values/value-type.ts";
export type { SketchType } from "./values/sketches.ts";
export type { ListSide } from "./values/list/list-writer.ts";
export type { MemberList } from "./values/member-list.ts";
export type { ScoresReader } from "./values/sorted-set/scores-reader.ts";
export { WALKED_RATIO } from "./pages/tree-walk.ts";
export type { SetReader } from "./values/set/set-reader.ts";
export type { CollectionLimits } from "./values/collection-limits.ts";
export type { LexBound, LexRange } from "./values/sorted-set/lex-range.ts";
export type { RankRange } from "./values/sorted-set/scored-member.ts";
export type { SortedSetWalk } from "./values/sorted-set/sorted-set-walk.ts";

export interface KeyspaceOptions {
  /** Protects the hash against chosen collisions. It is equal on all nodes of a cluster, so a cursor is valid on any node. */
  readonly hashSeed: number;
  /**
   * The limit of the arena (the allocator for entries) in chunks of 1 MiB, equal on all nodes. The default is the
   * addressable 32 GiB.
   */
  readonly chunksMax?: number | undefined;
  /** The LFU parameters, which may change at any time. The defaults are those of Redis. */
  readonly useCounting?: Readonly<UseCounting> | undefined;
  /** Pre-faults memory before it is used. No reply or limit depends on whether or when that happens. */
  readonly touchMemory?: TouchMemory | undefined;
  /** Stores the segments of cold values. By default they stay in memory, and cannot be restored from a snapshot. */
  readonly coldValues?: ColdValues | undefined;
}

export interface KeyspaceApi {
  /** Cluster-wide settings, which only apply may change. */
  readonly limits: CollectionLimits;
  readonly lists: Lists;
  readonly sets: Sets;
  readonly sortedSets: SortedSets;
  readonly hashes: Hashes;
  readonly streams: Streams;
  readonly sketches: Sketches;
  readonly vectorSets: VectorSets;
  readonly prefetcher: KeyPrefetcher;
  readonly sizes: Sizes;
  readonly cold: ColdEntries;
  readonly journal: Journal;
  /**
   * The selected database, in which keys are found, created and scanned. Code that runs a client's command sets it first and restores it
   * afterwards. All other code uses database 0.
   */
  database: number;
  /** The number of keys in all databases, including expired keys that are not yet removed. */
  readonly size: number;
  /** The number of keys with an expiry in all databases. */
  readonly volatileSize: number;
  sizeOf(database: number): number;
  volatileSizeOf(database: number): number;
  /** Bytes held for keys, values, index and bookkeeping, including free space in their blocks. */
  readonly usedBytes: number;
  /** The bytes of keys, values and the index, without fragmentation. `maxmemory` limits this figure. */
  readonly dataBytes: number;
  /**
   * Bytes of the arena's blocks, each of which holds one entry. Equal on all nodes with the same keys, unlike
   * `usedBytes`.
   */
  readonly blockBytes: number;
  /** Blocks up to this total size always fit, regardless of earlier allocations. */
  readonly blockBytesMax: number;

  /**
   * Whether flushed keys, or pages (B-tree nodes) of deleted collections, still use memory. Each write frees some of
   * them.
   */
  readonly hasWaste: boolean;

  /** Returns 0 if the key is missing or expired. */
  find(buffer: Uint8Array, start: number, end: number, nowMs: number): EntryRef;
  type(ref: EntryRef): ValueType;
  /** Unix time in ms, 0 when it does not expire. */
  expireAtMs(ref: EntryRef): number;
  /** Seconds since it was last read or written, by the node's own access clock (`touch`); not replicated. */
  idleSeconds(ref: EntryRef, nowMs: number): number;
  /**
   * Whether entries record their access frequency (LFU) instead of their last access (LRU). Only apply changes this, because the policy is
   * cluster-wide. The recorded values are local to each node.
   */
  countsUses: boolean;
  /** The logarithmic LFU counter of Redis, 0 to 255. It is meaningful only with `countsUses`. */
  frequency(ref: EntryRef, nowMs: number): number;
  /** An eviction score up to 2^32-1, from the idle time or the LFU counter. Higher scores are evicted first. */
  staleness(ref: EntryRef, nowMs: number): number;
  touch(ref: EntryRef, nowMs: number): void;
  /** Sets the idle time or LFU counter that a restored key had at its source. */
  bringUse(ref: EntryRef, use: BroughtUse, nowMs: number): void;

  databaseOf(ref: EntryRef): number;
  keyLength(ref: EntryRef): number;
  /** Where the key's bytes are: `keyBuffer(ref).subarray(keyStart(ref), keyStart(ref) + keyLength(ref))`. */
  keyBuffer(ref: EntryRef): Uint8Array;
  keyStart(ref: EntryRef): number;
  valueLength(ref: EntryRef): number;
  /** For a cold value this may block on the disk or throw COLD_UNREADABLE, unless the caller has loaded the value before. */
  valueBuffer(ref: EntryRef): Buffer;
  valueStart(ref: EntryRef): number;
  /** Copies a value of up to `WORD_COPY_BYTES_MAX` bytes to `target[at...]`. */
  copyValue(ref: EntryRef, target: DataView, at: number): void;
  /** Whether the value is the canonical form of a 64-bit integer (OBJECT ENCODING int). */
  isInteger(ref: EntryRef): boolean;
  /** Whether the string was last modified in place, which OBJECT ENCODING reports as "raw". */
  isChangedString(ref: EntryRef): boolean;
  /** The entry's size for MEMORY USAGE and OBJECT. `isAgreed` excludes the parts that differ between replicas. */
  entryBytes(ref: EntryRef, isAgreed?: boolean): number;

  /**
   * Sets a string. `expireAtMs` is a Unix time in ms, 0 for no expiry, or -1 to keep the expiry of an unexpired entry. The value is copied.
   * It must not lie in this keyspace's memory, unless it belongs to the entry of the same key. If its buffer is empty, the range only
   * gives the length, and the caller must write the bytes.
   */
  setString(
    key: ByteRange,
    value: ByteRange,
    options: { readonly expireAtMs: number; readonly nowMs: number },
  ): EntryRef;
  /** `setString` without objects, for the hot path. */
  setStringFast(
    buffer: Uint8Array,
    keyStart: number,
    keyEnd: number,
    valueStart: number,
    valueEnd: number,
    expireAtMs: number,
    nowMs: number,
  ): EntryRef;
  /**
   * Makes the string of `ref` `length` bytes long and returns the entry (it may have moved): old bytes are kept up to
   * the smaller length, new ones are zero. The caller then writes in place with `valueBuffer`/`valueStart`
   * (APPEND, SETRANGE, SETBIT). Must be called before any in-place write, also for the same length: a running
   * snapshot saves the old image here. `isChange` is false when the caller replaces the whole value. A caller that overwrites
   * only the existing bytes `[from, to)` can say so, which spares the journal a copy of a long value.
   */
  resizeString(
    ref: EntryRef,
    length: number,
    isChange?: boolean,
    from?: number,
    to?: number,
  ): EntryRef;
  /** 0 removes the expiry. May move the entry. */
  setExpireAt(ref: EntryRef, expireAtMs: number): EntryRef;
  /** Returns whether an unexpired key was removed. */
  remove(buffer: Uint8Array, start: number, end: number, nowMs: number): boolean;
  /** Copies the value and expiry of `ref` to the key `to`, replacing any existing value. */
  copyTo(ref: EntryRef, to: ByteRange, nowMs: number): EntryRef;
  /** Like `copyTo`, but removes the source key. The cost does not depend on the size of a collection. */
  moveTo(ref: EntryRef, to: ByteRange, nowMs: number): EntryRef;
  /**
   * Lets `build` create a new value for `key`, whose current entry is `ref` (0 if it has none). If `build` returns false or throws, the old
   * value is restored. The `KeyObserver` is not notified.
   */
  exchange(ref: EntryRef, key: ByteRange, build: () => boolean): boolean;
  /** Removes the keys of all databases. */
  clear(): void;
  /** Removes the keys of the selected database. If other databases have keys, this scans the whole keyspace. */
  clearDatabase(): void;
  /** Takes constant time, and later writes free the memory (`hasWaste`). With 16 flushes pending, it falls back to `clearDatabase`. */
  clearDatabaseLazily(): void;
  /** Swaps two databases in a time that does not depend on their sizes. */
  exchangeDatabases(first: number, second: number): void;

  /**
   * Visits some unexpired keys and returns the next cursor, or 0 at the end. As in Redis, a key that exists throughout the scan is visited
   * at least once, even while the index grows.
   */
  scan(cursor: bigint, count: number, nowMs: number, visit: (ref: EntryRef) => void): bigint;
  /** Like `scan`, but covers all databases. */
  scanAll(cursor: bigint, count: number, nowMs: number, visit: (ref: EntryRef) => void): bigint;
  /** Visits every unexpired key (KEYS). */
  forEach(nowMs: number, visit: (ref: EntryRef) => void): void;
  /** Picks an unexpired key, or returns 0 if none is found. `random` returns numbers in [0, 1). */
  randomKey(random: () => number, nowMs: number): EntryRef;
  /** Visits up to `limit` expired keys. It examines at most `examineMax` entries, continuing where the last call stopped. */
  collectExpired(
    nowMs: number,
    budget: { readonly limit: number; readonly examineMax: number },
    visit: (ref: EntryRef) => void,
  ): void;
  /** Samples about `count` keys with an expiry, including expired ones. It visits all of them if there are at most `count`. */
  sampleVolatile(count: number, random: () => number, visit: (ref: EntryRef) => void): void;
  /** The average TTL of a sample of the database's volatile keys (`avg_ttl` in INFO keyspace). */
  averageTtlMs(nowMs: number, database: number): number;

  /** Starts a snapshot of the current state. Throws if another snapshot is running. */
  beginSnapshot(): KeyspaceSnapshot;
  /** Loads a snapshot, whose bytes may be split at any position. The keyspace must be empty. */
  restore(): { write(bytes: Uint8Array): void; end(): void };
  /** A hexadecimal hash of keys, values and expiries that does not depend on the order in which they were written. */
  stateHash(): string;
}
