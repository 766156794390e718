/**
 * The keyspace: bytes to values, in memory, without clock or randomness of its own. All keys are byte ranges of the
 * caller's buffer, so that a command never turns a key into a string.
 *
 * Time: every call that has to know whether a key still lives takes `nowMs`. In apply it is the entry's time, in
 * reads the node's view of the leader's clock. Reads never remove anything; removal of what has expired happens in
 * apply only (on access by a write, or by a leader's expiry entry), so that all nodes hold the same bytes.
 */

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
import type { Sizes } from "./sizes.ts";

export type { ByteRange, EntryRef, KeyspaceSnapshot, SnapshotBytes } from "./entries/ports.ts";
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
export type { RankRange } from "./values/sorted-set/rank-range.ts";
export type { SortedSetWalk } from "./values/sorted-set/sorted-set-walk.ts";

export interface KeyspaceOptions {
  /** Seeds the hash (against chosen-collision attacks); the same on all nodes of a cluster, so that cursors mean the same. */
  readonly hashSeed: number;
  /** MiB for entries; the 32 GiB that can be addressed when absent. Equal on all nodes. */
  readonly chunksMax?: number | undefined;
  /** How uses are counted; may be changed at any time. As in Redis when absent. */
  readonly useCounting?: Readonly<UseCounting> | undefined;
  /** Gets memory ready ahead of its use. No answer and no limit depends on whether or when it does. */
  readonly touchMemory?: TouchMemory | undefined;
}

export interface KeyspaceApi {
  /** Written in apply alone, where the cluster has agreed on another value. */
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
  /**
   * Whose keys are found, made and walked over. Who runs something for a client sets it before and back to what it was afterwards;
   * everything else goes by 0.
   */
  database: number;
  /** Keys of all databases, those that have expired but are not removed yet included. */
  readonly size: number;
  /** Keys with an expiry, of all databases. */
  readonly volatileSize: number;
  /** The same two of one database. */
  sizeOf(database: number): number;
  volatileSizeOf(database: number): number;
  /** Bytes held for keys, values, index and bookkeeping: what INFO calls used_memory_dataset. */
  readonly usedBytes: number;
  /** What keys and values take with their index, without what lies idle between them: what `maxmemory` is about. */
  readonly dataBytes: number;
  /** Bytes of the blocks that hold entries: equal on all nodes with the same keys, unlike `usedBytes`. */
  readonly blockBytes: number;
  /** So many bytes of blocks fit, whatever was there before. */
  readonly blockBytesMax: number;

  /** Whether flushed keys or pages of deleted collections still take memory; writes free some each time. */
  readonly hasWaste: boolean;

  /** The living entry, or 0. */
  find(buffer: Uint8Array, start: number, end: number, nowMs: number): EntryRef;
  type(ref: EntryRef): ValueType;
  /** Unix time in ms, 0 when it does not expire. */
  expireAtMs(ref: EntryRef): number;
  /** Seconds since it was last read or written, by the node's own access clock (`touch`); not replicated. */
  idleSeconds(ref: EntryRef, nowMs: number): number;
  /**
   * Whether entries keep how often they are used instead of when they were last. Written in apply alone, as the cluster agrees on
   * the policy; what the clocks then say is each node's own.
   */
  countsUses: boolean;
  /** Redis' logarithmic counter of its uses, 0 to 255; means something with `countsUses`. */
  frequency(ref: EntryRef, nowMs: number): number;
  /** The higher it is, up to 2^32-1, the sooner it may be evicted: by its idle time, or by its uses. */
  staleness(ref: EntryRef, nowMs: number): number;
  touch(ref: EntryRef, nowMs: number): void;
  /** How the entry was used where it comes from. */
  bringUse(ref: EntryRef, use: BroughtUse, nowMs: number): void;

  databaseOf(ref: EntryRef): number;
  keyLength(ref: EntryRef): number;
  /** Where the key's bytes are: `keyBuffer(ref).subarray(keyStart(ref), keyStart(ref) + keyLength(ref))`. */
  keyBuffer(ref: EntryRef): Uint8Array;
  keyStart(ref: EntryRef): number;
  valueLength(ref: EntryRef): number;
  valueBuffer(ref: EntryRef): Buffer;
  valueStart(ref: EntryRef): number;
  /** Copies a value of up to `WORD_COPY_BYTES_MAX` bytes to `target[at...]`. */
  copyValue(ref: EntryRef, target: DataView, at: number): void;
  /** Whether the value is the canonical form of a 64-bit integer (OBJECT ENCODING int). */
  isInteger(ref: EntryRef): boolean;
  /** Whether the string was last changed in place: OBJECT ENCODING says "raw" of it. */
  isChangedString(ref: EntryRef): boolean;
  /** Bytes this entry takes (MEMORY USAGE, OBJECT); `isAgreed`: without what differs between nodes with the same keys. */
  entryBytes(ref: EntryRef, isAgreed?: boolean): number;

  /**
   * Sets a string. `expireAtMs`: 0 = no expiry, -1 = keep what a living entry has, else Unix ms. The value is copied
   * and must not be a range of this keyspace's own memory unless it belongs to the entry of the same key.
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
   * snapshot saves the old image here. `isChange` is false for a value that is written anew in the place of the old one.
   */
  resizeString(ref: EntryRef, length: number, isChange?: boolean): EntryRef;
  /** 0 removes the expiry. May move the entry. */
  setExpireAt(ref: EntryRef, expireAtMs: number): EntryRef;
  /** Removes; true when a living key was there. */
  remove(buffer: Uint8Array, start: number, end: number, nowMs: number): boolean;
  /** Copies value and expiry of `ref` to the key `to`, replacing what is there. */
  copyTo(ref: EntryRef, to: ByteRange, nowMs: number): EntryRef;
  /** Moves them: the key of `ref` is gone. Costs the same however much a collection holds. */
  moveTo(ref: EntryRef, to: ByteRange, nowMs: number): EntryRef;
  /**
   * Lets `build` make another value for `key`, which has the entry `ref` or (0) none. When `build` says false or throws, all is as
   * it was. No `KeyObserver` hears of it.
   */
  exchange(ref: EntryRef, key: ByteRange, build: () => boolean): boolean;
  /** Removes the keys of all databases. */
  clear(): void;
  /** Removes those of the database. With keys in others it looks at each key there is. */
  clearDatabase(): void;
  /** The same in constant time: later writes free the memory (`hasWaste`). With 16 such flushes unfinished, it is `clearDatabase`. */
  clearDatabaseLazily(): void;
  /** Each of the two databases has the keys of the other from now on, however many there are. */
  exchangeDatabases(first: number, second: number): void;

  /**
   * Visits some living keys and returns the next cursor, "0" at the end: Redis' guarantee (every key that is there from
   * start to end is visited at least once, also while the index grows). Cursors are unsigned integers as decimal strings up to 2^64-1.
   */
  scan(cursor: bigint, count: number, nowMs: number, visit: (ref: EntryRef) => void): bigint;
  /** The same with keys of all databases. */
  scanAll(cursor: bigint, count: number, nowMs: number, visit: (ref: EntryRef) => void): bigint;
  /** Visits every living key (KEYS). */
  forEach(nowMs: number, visit: (ref: EntryRef) => void): void;
  /** A living key picked by `random` in [0, 1), or 0 when there is none. */
  randomKey(random: () => number, nowMs: number): EntryRef;
  /** Visits up to `limit` keys that have expired at `nowMs`, in rotation, looking at no more than `examineMax` entries. */
  collectExpired(
    nowMs: number,
    budget: { readonly limit: number; readonly examineMax: number },
    visit: (ref: EntryRef) => void,
  ): void;
  /** Visits about `count` keys with an expiry, drawn by `random`, expired ones included; all when there are no more. */
  sampleVolatile(count: number, random: () => number, visit: (ref: EntryRef) => void): void;
  /** Average remaining life in ms over a sample of the keys of a database that have an expiry (INFO keyspace avg_ttl). */
  averageTtlMs(nowMs: number, database: number): number;

  /** Starts a snapshot of the state as it is now. One at a time; throws when one is running. */
  beginSnapshot(): KeyspaceSnapshot;
  /** Reads records written by a snapshot, in pieces cut anywhere. Only on an empty keyspace. */
  restore(): { write(bytes: Uint8Array): void; end(): void };
  /** Equal for equal contents (keys, values, expiry), whatever order or history produced them. Hex. */
  stateHash(): string;
}
