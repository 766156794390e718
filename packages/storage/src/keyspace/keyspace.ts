/**
 * The in-memory keyspace. It has no clock or randomness of its own. Keys are byte ranges of the caller's buffer, so a command never
 * converts a key to a string.
 *
 * Every call that depends on expiry takes `nowMs`: the log entry's time in apply, and the node's estimate of the leader's clock in reads.
 * Reads never remove anything. Only apply removes expired keys, when a write accesses them or an expiry entry names them, so all replicas
 * hold the same bytes.
 *
 * Changes are delegated to the module of each value type. See the "Keyspace" section of packages/storage/DESIGN.md.
 */
import type { ByteRange, EntryRef, KeyspaceSnapshot, KeyObserver } from "./entries/ports.ts";
import { ColdEntries } from "./cold/cold-entries.ts";
import { ColdSegments, SegmentsInMemory, type ColdValues } from "./cold/cold-segments.ts";
import { KeyspaceError } from "./entries/errors.ts";
import { FlushedKeys } from "./entries/flushed-keys.ts";
import { KeyHasher, type Hasher } from "./entries/hash.ts";
import { KeyPrefetcher } from "./entries/key-prefetcher.ts";
import { KeyspaceReader } from "./keyspace-reader.ts";
import { HAS_PAGES, LiveEntries, type LiveEntriesOptions } from "./entries/live-entries.ts";
import { exchangeValue } from "./entries/value-exchange.ts";
import { Journal } from "./journal.ts";
import { KeyUsage } from "./key-usage.ts";
import { KeyGroups, type GroupOf } from "./key-groups.ts";
import {
  RestoreSession,
  checkPages,
  settleRestoredPages,
  type RestoreOptions,
} from "./restore-session.ts";
import { FORMAT_VERSION_WITHOUT_PAGES, formatVersionOf } from "./entries/snapshot-format.ts";
import { Sizes, totalBytesOf } from "./sizes.ts";
import { LargeValues } from "./transfer/large-values.ts";
import { stateHashOf } from "./state-hash.ts";
import { defaultCollectionLimits, type CollectionLimits } from "./values/collection-limits.ts";
import { CollectionEntries, type PagedValue } from "./values/collection-entries.ts";
import { Collections, pagedValueOf } from "./values/stored-types.ts";
import type { Hashes } from "./values/hash/hashes.ts";
import type { BlessedKeys } from "./values/blessed-keys.ts";
import type { Deadlines } from "./values/expiry/deadlines.ts";
import type { Lists } from "./values/list/lists.ts";
import type { Sets } from "./values/set/sets.ts";
import {
  CHANGED_STRING_TYPE_BYTE,
  Strings,
  resizePadded,
  STRING_TYPE_BYTE,
  type Sketches,
} from "./values/strings.ts";
import type { SortedSets } from "./values/sorted-set/sorted-sets.ts";
import type { Streams } from "./values/stream/streams.ts";
import { Pages } from "./pages/pages.ts";
import type { VectorSets } from "./values/vector-set/vector-sets.ts";
import { TYPE_MASK } from "./values/value-type.ts";

/**
 * Large collections are B-trees, whose nodes are called pages. This many pages of deleted collections are freed before
 * each command, which takes a few hundred µs.
 */
const DIGESTED_PAGES = 500;

export interface KeyspaceOptions extends LiveEntriesOptions {
  /** Protects the hash against chosen collisions. It is equal on all nodes of a cluster, so a cursor is valid on any node. */
  readonly hashSeed: number;
  /** Stores the segments of cold values. By default they stay in memory, and cannot be restored from a snapshot. */
  readonly coldValues?: ColdValues | undefined;
}

/** The part of the keyspace that commands may use. */
export type KeyspaceApi = Omit<
  Keyspace,
  "hashSeed" | "observer" | "marksChangedStrings" | "makeRoom" | "groupKeys" | "checkInvariants"
>;

export class Keyspace extends KeyspaceReader {
  /** Cluster-wide settings, which only apply may change. */
  readonly limits: CollectionLimits = defaultCollectionLimits();
  /** Whether strings that are modified in place get their own encoding. This stays off until all members support it. */
  marksChangedStrings = true;
  readonly lists: Lists;
  readonly sets: Sets;
  readonly sortedSets: SortedSets;
  readonly hashes: Hashes;
  readonly deadlines: Deadlines;
  readonly blessed: BlessedKeys;
  readonly streams: Streams;
  readonly sketches: Sketches;
  readonly vectorSets: VectorSets;
  readonly prefetcher: KeyPrefetcher;
  readonly sizes: Sizes;
  readonly usage: KeyUsage;
  readonly cold: ColdEntries;
  readonly largeValues: LargeValues;
  readonly journal: Journal;
  readonly #flushed: FlushedKeys;
  readonly #pages: Pages;
  readonly #strings: Strings;
  readonly #collections: Collections;
  #hashSeed: number;

  /** `hasher` is for tests that need collisions. */
  constructor(options: KeyspaceOptions, hasher: Hasher = new KeyHasher(options.hashSeed)) {
    const segments = new ColdSegments(options.coldValues ?? new SegmentsInMemory());
    super(new LiveEntries(hasher, options, segments));
    this.#hashSeed = options.hashSeed;
    this.prefetcher = new KeyPrefetcher(this.live);
    this.#flushed = new FlushedKeys(this.live);
    this.#pages = new Pages(options, segments);
    this.sizes = new Sizes(this.live, this.#pages, (ref) => this.#pagedOf(ref));
    this.#strings = new Strings(this.live);
    const journal = new Journal(this.live, this.#pages, () => {
      this.#flushed.recount();
      this.usage.rolledBack();
    });
    this.journal = segments.journal = journal;
    this.usage = new KeyUsage(this.live, this.#pages, this.sizes, journal);
    const entries = new CollectionEntries(this.live, this.#pages, this.limits);
    const collections = new Collections(entries, journal);
    this.cold = new ColdEntries(entries, collections, segments, journal);
    this.largeValues = new LargeValues(entries, collections);
    this.live.onPagesGone = (ref) => {
      if (this.live.meter === null) this.#pagedOf(ref).release(ref);
      else this.usage.releasePages(ref, () => this.#pagedOf(ref).release(ref));
    };
    this.#collections = collections;
    this.lists = collections.lists;
    this.sets = collections.sets;
    this.sortedSets = collections.sortedSets;
    this.hashes = collections.hashes;
    this.deadlines = collections.deadlines;
    this.blessed = collections.blessed;
    this.streams = collections.streams;
    this.sketches = collections.sketches;
    this.vectorSets = collections.vectorSets;
  }

  /**
   * Large collections are ordered by hash, so a snapshot is valid only with the seed under which it was taken. Set the seed before calling
   * `restore`.
   */
  get hashSeed(): number {
    return this.#hashSeed;
  }

  set hashSeed(seed: number) {
    if (seed === this.#hashSeed) return;
    this.#requireEmpty();
    this.#hashSeed = seed;
    this.live.hasher.reseed?.(seed);
  }

  set observer(observer: KeyObserver | null) {
    this.live.observer = observer;
  }

  /** The number of keys in all databases, including expired keys that are not yet removed. */
  get size(): number {
    return this.live.store.index.size - this.#flushed.count;
  }

  /** The number of keys with an expiry in all databases. */
  get volatileSize(): number {
    return this.live.store.volatile.count - this.#flushed.volatileCount;
  }

  /**
   * Bytes held for keys, values, index and bookkeeping, including free space in their blocks. Counts the index, slabs in use,
   * external values, the expiry table and the memory that a running snapshot retains.
   */
  get usedBytes(): number {
    return usedBytesOf(this.live) + usedBytesOf(this.#pages.live);
  }

  /** The bytes of keys, values and the index, without fragmentation. `maxmemory` limits this figure. */
  get dataBytes(): number {
    return this.live.store.dataBytes + this.#pages.live.store.dataBytes + this.sizes.extraBytes;
  }

  /**
   * Bytes of the arena's blocks, each of which holds one entry. Equal on all nodes with the same keys, unlike `usedBytes`. Keys
   * and pages have separate arenas. This reports the fuller one.
   */
  get blockBytes(): number {
    const { arena } = this.live.store.entries;
    return Math.max(arena.blockBytes, this.#pages.live.store.entries.arena.blockBytes);
  }

  get madePageBytes(): number {
    return this.#pages.madeBytes;
  }

  /** Blocks up to this total size always fit, regardless of earlier allocations. */
  get blockBytesMax(): number {
    return this.live.store.entries.arena.blockBytesMax;
  }

  /**
   * Must be called before each command that may write, so that blocks up to `blockBytesMax` always fit. It compacts the arenas
   * (entries/compaction.ts), frees some flushed keys and pages of deleted collections, and invalidates all entry references. A write that
   * stores or removes many keys passes `freesWaste` only for the first key.
   */
  makeRoom(freesWaste = true): void {
    if (freesWaste && this.#flushed.count > 0 && !this.journal.isOpen) this.#flushed.freeSome();
    this.live.makeRoom();
    this.#pages.live.makeRoom();
    if (freesWaste && this.#pages.hasBuried) this.#pages.digest(DIGESTED_PAGES);
  }

  /**
   * Whether flushed keys, or pages (B-tree nodes) of deleted collections, still use memory. Each write frees some of
   * them.
   */
  get hasWaste(): boolean {
    return this.#pages.hasBuried || this.#flushed.count > 0;
  }

  /** Bytes of chunks taken from the system for entries, used or not (allocator overhead in INFO memory). */
  get reservedBytes(): number {
    const { arena } = this.live.store.entries;
    return arena.reservedBytes + this.#pages.live.store.entries.arena.reservedBytes;
  }

  /**
   * The entry's size for MEMORY USAGE and OBJECT. `isAgreed` excludes the parts that differ between replicas. Counts the entry's
   * block and external Buffers, its share of the index, and an estimate of its pages.
   */
  entryBytes(ref: EntryRef, isAgreed = false): number {
    return this.sizes.sampledBytes(ref, isAgreed);
  }

  /**
   * Sets a string. `expireAtMs` is a Unix time in ms, 0 for no expiry, or -1 to keep the expiry of an unexpired entry. The value is copied.
   * It must not lie in this keyspace's memory, unless it belongs to the entry of the same key. If its buffer is empty, the range only
   * gives the length, and the caller must write the bytes.
   */
  setString(
    key: ByteRange,
    value: ByteRange,
    { expireAtMs, nowMs }: { readonly expireAtMs: number; readonly nowMs: number },
  ): EntryRef {
    const { buffer, start, end } = value;
    return this.#strings.set(key.buffer, key.start, key.end, buffer, start, end, expireAtMs, nowMs);
  }

  /** `setString` without objects, for the hot path. */
  // eslint-disable-next-line max-params -- the hot path of the contract: no objects.
  setStringFast(
    buffer: Uint8Array,
    keyStart: number,
    keyEnd: number,
    valueStart: number,
    valueEnd: number,
    expireAtMs: number,
    nowMs: number,
  ): EntryRef {
    return this.#strings.set(
      buffer,
      keyStart,
      keyEnd,
      buffer,
      valueStart,
      valueEnd,
      expireAtMs,
      nowMs,
    );
  }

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
    isChange = true,
    from?: number,
    to?: number,
  ): EntryRef {
    const { entries } = this.live.store;
    const moved = resizePadded(this.live, ref, length, from, to);
    const typeByte =
      isChange && this.marksChangedStrings ? CHANGED_STRING_TYPE_BYTE : STRING_TYPE_BYTE;
    if (entries.typeByte(moved) !== typeByte) entries.setTypeByte(moved, typeByte);
    return moved;
  }

  /** 0 removes the expiry. May move the entry. */
  setExpireAt(ref: EntryRef, expireAtMs: number): EntryRef {
    return this.live.setExpireAt(ref, expireAtMs);
  }

  /** Returns whether an unexpired key was removed. */
  remove(buffer: Uint8Array, start: number, end: number, nowMs: number): boolean {
    return this.live.remove(buffer, start, end, nowMs);
  }

  /** Copies the value, expiry and mark of `ref` to the key `to`, replacing any existing value. */
  copyTo(ref: EntryRef, to: ByteRange, nowMs: number): EntryRef {
    const copied = this.live.copyTo(ref, to, nowMs);
    if (copied !== ref && (this.live.store.entries.typeByte(copied) & HAS_PAGES) !== 0) {
      this.#pagedOf(copied).separate(copied);
    }
    this.blessed.set(copied, this.blessed.has(ref));
    return copied;
  }

  /** Like `copyTo`, but removes the source key. The cost does not depend on the size of a collection. */
  moveTo(ref: EntryRef, to: ByteRange, nowMs: number): EntryRef {
    const hasPages = (this.live.store.entries.typeByte(ref) & HAS_PAGES) !== 0;
    const paged = hasPages ? this.#pagedOf(ref) : null;
    paged?.leaveKey?.(ref);
    const isBlessed = this.blessed.set(ref, false);
    const moved = this.live.moveTo(ref, to, nowMs);
    paged?.takeKey?.(moved);
    this.blessed.set(moved, isBlessed);
    return moved;
  }

  /**
   * Lets `build` create a new value for `key`, whose current entry is `ref` (0 if it has none). If `build` returns false or throws, the old
   * value is restored. The `KeyObserver` is not notified.
   */
  exchange(ref: EntryRef, key: ByteRange, build: () => boolean): boolean {
    const wasBlessed = ref !== 0 && this.blessed.set(ref, false);
    const typeByte = ref === 0 ? -1 : this.live.store.entries.typeByte(ref);
    let isReplaced = false;
    try {
      return (isReplaced = exchangeValue(this.live, ref, key, build));
    } finally {
      this.live.replacedTypeByte = typeByte;
      // Two collections with the same earliest deadline share one record in the calendar, which left with the discarded one.
      const kept = ref === 0 ? 0 : this.live.find(key.buffer, key.start, key.end, 0);
      if (kept !== 0) this.deadlines.ensureListed(kept);
      if (wasBlessed && !isReplaced) this.blessed.set(kept, true);
    }
  }

  /** The type of the value that the last new value has replaced, or null if its key was new. */
  get replacedType(): number | null {
    const typeByte = this.live.replacedTypeByte;
    return typeByte < 0 ? null : typeByte & TYPE_MASK;
  }

  /** Removes the keys of all databases. */
  clear(): void {
    const { live, journal } = this;
    const { segments } = this.cold;
    const pages = this.#pages;
    // Only the first flush has anything to retain. A later one discards what the request itself has written.
    if (live.epochs.journal !== null) {
      journal.retainedBytes += totalBytesOf(live) + totalBytesOf(pages.live);
      for (const state of [live, pages.live, segments]) journal.preserve(state);
    }
    live.clear();
    segments.clear();
    pages.clear();
    this.#flushed.recount();
    journal.afterCommit(() => this.vectorSets.changeListener?.allRemoved());
  }

  /** Removes the keys of the selected database. If other databases have keys, this scans the whole keyspace. */
  clearDatabase(): void {
    this.#clearDatabase(false);
  }

  /** Takes constant time, and later writes free the memory (`hasWaste`). With 16 flushes pending, it falls back to `clearDatabase`. */
  clearDatabaseLazily(): void {
    this.#clearDatabase(true);
  }

  #clearDatabase(isLazy: boolean): void {
    const { live, journal } = this;
    const flushed = this.#flushed;
    const { entries, index } = live.store;
    const size = index.sizeOf(entries.database);
    if (size === index.size - flushed.count) return this.clear();
    const hidden = isLazy || live.epochs.journal !== null ? flushed.emptyDatabase() : undefined;
    if (hidden === undefined) {
      if (size > 0) live.removeAll();
      return;
    }
    this.exchangeDatabases(entries.database, hidden);
    flushed.recount();
    if (isLazy || size === 0) return;
    // After a rollback the hidden database is empty again.
    journal.afterEnd(() => {
      live.inDatabase(hidden, () => live.removeAll());
      flushed.recount();
    });
  }

  /** Swaps two databases in a time that does not depend on their sizes. */
  exchangeDatabases(first: number, second: number): void {
    const { entries } = this.live.store;
    entries.exchange(first, second);
    this.journal.onRollBack(() => entries.exchange(first, second));
    this.deadlines.calendar.exchange(first, second);
    this.blessed.trees.exchange(first, second);
  }

  groupKeys(groupOf: GroupOf): KeyGroups {
    return new KeyGroups(this.live, groupOf);
  }

  /** Starts a snapshot of the current state. Throws if another snapshot is running. */
  beginSnapshot(): KeyspaceSnapshot {
    if (this.isWalked) {
      throw new KeyspaceError("SNAPSHOT_RUNNING", "a snapshot of the keyspace is being taken");
    }
    const { live: pages } = this.#pages;
    const version = formatVersionOf({
      coldPages: this.cold.pages.count,
      coldValues: this.cold.segments.count,
      flushedKeys: this.#flushed.count,
      keysOutsideDatabase0: this.size - this.sizeOf(0),
      pages: this.#pages.count,
    });
    const keys = this.live.epochs.begin(this.live.store, version);
    if (version === FORMAT_VERSION_WITHOUT_PAGES) return keys;
    // The pages follow the keys. Both parts show the same point in time.
    const trees = pages.epochs.begin(pages.store, version);
    let areKeysDone = false;
    return {
      step(out, budget) {
        if (areKeysDone) return trees.step(out, budget);
        areKeysDone = keys.step(out, budget);
        return false;
      },
      cancel() {
        keys.cancel();
        trees.cancel();
      },
    };
  }

  /** Whether a snapshot or state hash is in progress. Only one can run at a time. */
  get isWalked(): boolean {
    return this.live.epochs.isRunning || this.#pages.live.epochs.isRunning;
  }

  /** Loads a snapshot, whose bytes may be split at any position. The keyspace must be empty. */
  restore(options: RestoreOptions = {}): Pick<RestoreSession, "write" | "end"> {
    this.#requireEmpty();
    return new RestoreSession(options, {
      keys: this.live,
      pages: this.#pages,
      segments: this.cold.segments,
      settle: (onInvalid) => {
        settleRestoredPages(this.live, this.#pages, this.#collections, onInvalid);
        this.#flushed.recount();
        this.blessed.restored();
        this.usage.recount();
      },
      clear: () => this.clear(),
    });
  }

  /** A hexadecimal hash of keys, values and expiries that does not depend on the order in which they were written. */
  stateHash(): string {
    return stateHashOf([this.live.store, this.#pages.live.store]);
  }

  /**
   * Throws a `KeyspaceError` (INVARIANT) if the index, the arena, the expiry table and the accounting are inconsistent. It scans
   * everything, so it is meant for tests and drills.
   */
  checkInvariants(): void {
    for (const live of [this.live, this.#pages.live]) {
      live.store.checkInvariants((ref) => live.hashOf(ref));
    }
    checkPages(this.live, this.#pages, this.#collections);
    this.cold.checkInvariants();
    this.usage.checkInvariants();
  }

  #pagedOf(ref: EntryRef): PagedValue {
    return pagedValueOf(this.#collections, this.live.store.entries.typeByte(ref));
  }

  #requireEmpty(): void {
    if (this.live.store.index.size > 0 || this.#pages.count > 0 || this.isWalked) {
      throw new KeyspaceError("RESTORE_NOT_EMPTY", "only an empty keyspace can be restored");
    }
  }
}

function usedBytesOf({ store, epochs }: LiveEntries): number {
  return store.usedBytes + epochs.bytesBesides(store);
}
