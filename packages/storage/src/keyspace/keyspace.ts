/**
 * Implements `KeyspaceApi`. It serves lookups and scans, and delegates changes to the module of each value type. See the "Keyspace" section
 * of packages/storage/DESIGN.md.
 */
import type {
  ByteRange,
  EntryRef,
  KeyspaceApi,
  KeyspaceOptions,
  KeyspaceSnapshot,
  ValueType,
} from "./api.ts";
import { ColdEntries } from "./cold/cold-entries.ts";
import { ColdSegments, SegmentsInMemory } from "./cold/cold-segments.ts";
import type { BroughtUse } from "./entries/access-clock.ts";
import { assertInvariant, KeyspaceError } from "./entries/errors.ts";
import { FlushedKeys } from "./entries/flushed-keys.ts";
import { KeyHasher, type Hasher } from "./entries/hash.ts";
import type { KeyObserver } from "./entries/key-observer.ts";
import { KeyPrefetcher } from "./entries/key-prefetcher.ts";
import { KeyWalks } from "./entries/key-walks.ts";
import { HAS_PAGES, LiveEntries } from "./entries/live-entries.ts";
import { exchangeValue } from "./entries/value-exchange.ts";
import { Databases } from "./databases.ts";
import { Journal } from "./journal.ts";
import { KeyGroups, type GroupOf } from "./key-groups.ts";
import { RestoreSession, type RestoreOptions } from "./restore-session.ts";
import { FORMAT_VERSION_WITHOUT_PAGES, formatVersionOf } from "./entries/snapshot-format.ts";
import { Sizes } from "./sizes.ts";
import { LargeValues } from "./transfer/large-values.ts";
import { stateHashOf } from "./entries/state-hash.ts";
import { defaultCollectionLimits, type CollectionLimits } from "./values/collection-limits.ts";
import { CollectionEntries } from "./values/collection-entries.ts";
import { Collections } from "./values/collections.ts";
import type { Hashes } from "./values/hash/hashes.ts";
import type { Lists } from "./values/list/lists.ts";
import type { Sets } from "./values/set/sets.ts";
import type { Sketches } from "./values/sketches.ts";
import type { SortedSets } from "./values/sorted-set/sorted-sets.ts";
import type { Streams } from "./values/stream/streams.ts";
import { PagedSnapshot } from "./paged-snapshot.ts";
import { checkPages, settleRestoredPages } from "./page-ownership.ts";
import { Pages } from "./pages/pages.ts";
import { CHANGED_STRING_TYPE_BYTE, Strings } from "./values/strings.ts";
import type { PagedValue } from "./values/paged-value.ts";
import { pagedValueOf } from "./values/stored-types.ts";
import { TYPE_MASK, VALUE_TYPE_MAX } from "./values/value-type.ts";
import type { VectorSets } from "./values/vector-set/vector-sets.ts";

/**
 * Large collections are B-trees, whose nodes are called pages. This many pages of deleted collections are freed before
 * each command, which takes a few hundred µs.
 */
const DIGESTED_PAGES = 500;

export class Keyspace implements KeyspaceApi {
  readonly limits: CollectionLimits = defaultCollectionLimits();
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
  readonly largeValues: LargeValues;
  readonly journal: Journal;
  readonly #live: LiveEntries;
  readonly #databases: Databases;
  readonly #walks: KeyWalks;
  readonly #flushed: FlushedKeys;
  readonly #pages: Pages;
  readonly #strings: Strings;
  readonly #collections: Collections;
  #hashSeed: number;

  /** `hasher` is for tests that need collisions. */
  constructor(options: KeyspaceOptions, hasher: Hasher = new KeyHasher(options.hashSeed)) {
    this.#hashSeed = options.hashSeed;
    const segments = new ColdSegments(options.coldValues ?? new SegmentsInMemory());
    this.#live = new LiveEntries(hasher, options, segments);
    this.prefetcher = new KeyPrefetcher(this.#live);
    this.#walks = new KeyWalks(this.#live);
    this.#flushed = new FlushedKeys(this.#live);
    this.#pages = new Pages(options, segments);
    this.sizes = new Sizes(this.#live, this.#pages, (ref) => this.#pagedOf(ref));
    this.#strings = new Strings(this.#live);
    const journal = new Journal(this.#live, this.#pages, () => this.#flushed.recount());
    this.journal = segments.journal = journal;
    const entries = new CollectionEntries(this.#live, this.#pages, this.limits);
    const collections = new Collections(entries, journal);
    const stores = { live: this.#live, pages: this.#pages, flushed: this.#flushed };
    this.#databases = new Databases({ ...stores, segments, collections, journal });
    this.cold = new ColdEntries(entries, collections, segments, journal);
    this.largeValues = new LargeValues(entries, collections);
    this.#live.onPagesGone = (ref) => this.#pagedOf(ref).release(ref);
    this.#collections = collections;
    this.lists = collections.lists;
    this.sets = collections.sets;
    this.sortedSets = collections.sortedSets;
    this.hashes = collections.hashes;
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
    this.#live.hasher.reseed?.(seed);
  }

  set observer(observer: KeyObserver | null) {
    this.#live.observer = observer;
  }

  get database(): number {
    return this.#live.store.entries.database;
  }

  set database(database: number) {
    this.#live.store.entries.database = database;
  }

  get size(): number {
    return this.#live.store.index.size - this.#flushed.count;
  }

  get volatileSize(): number {
    return this.#live.store.volatile.count - this.#flushed.volatileCount;
  }

  sizeOf(database: number): number {
    return this.#live.store.index.sizeOf(database);
  }

  volatileSizeOf(database: number): number {
    return this.#live.store.volatile.countOf(database);
  }

  /** Counts the index, slabs in use, external values, the expiry table and the memory that a running snapshot retains. */
  get usedBytes(): number {
    return usedBytesOf(this.#live) + usedBytesOf(this.#pages.live);
  }

  get dataBytes(): number {
    return this.#live.store.dataBytes + this.#pages.live.store.dataBytes + this.sizes.extraBytes;
  }

  /** Keys and pages have separate arenas. This reports the fuller one. */
  get blockBytes(): number {
    const { arena } = this.#live.store.entries;
    return Math.max(arena.blockBytes, this.#pages.live.store.entries.arena.blockBytes);
  }

  get madePageBytes(): number {
    return this.#pages.madeBytes;
  }

  get blockBytesMax(): number {
    return this.#live.store.entries.arena.blockBytesMax;
  }

  /**
   * Must be called before each command that may write, so that blocks up to `blockBytesMax` always fit. It compacts the arenas
   * (entries/compaction.ts), frees some flushed keys and pages of deleted collections, and invalidates all entry references. A write that
   * stores or removes many keys passes `freesWaste` only for the first key.
   */
  makeRoom(freesWaste = true): void {
    if (freesWaste && this.#flushed.count > 0 && !this.journal.isOpen) this.#flushed.freeSome();
    this.#live.makeRoom();
    this.#pages.live.makeRoom();
    if (freesWaste && this.#pages.hasBuried) this.#pages.digest(DIGESTED_PAGES);
  }

  get hasWaste(): boolean {
    return this.#pages.hasBuried || this.#flushed.count > 0;
  }

  /** Bytes of chunks taken from the system for entries, used or not (allocator overhead in INFO memory). */
  get reservedBytes(): number {
    const { arena } = this.#live.store.entries;
    return arena.reservedBytes + this.#pages.live.store.entries.arena.reservedBytes;
  }

  find(buffer: Uint8Array, start: number, end: number, nowMs: number): EntryRef {
    return this.#live.find(buffer, start, end, nowMs);
  }

  type(ref: EntryRef): ValueType {
    const type = this.#live.store.entries.typeByte(ref) & TYPE_MASK;
    assertInvariant(type <= VALUE_TYPE_MAX, "an entry has an unknown type");
    return type as ValueType;
  }

  expireAtMs(ref: EntryRef): number {
    return this.#live.store.entries.expireAtMs(ref);
  }

  /** Returns 0 for an entry that has not been accessed since it was restored from a snapshot. */
  idleSeconds(ref: EntryRef, nowMs: number): number {
    return this.#live.access.idleSeconds(this.#live.store.entries.accessClock(ref), nowMs);
  }

  frequency(ref: EntryRef, nowMs: number): number {
    return this.#live.access.frequency(this.#live.store.entries.accessClock(ref), nowMs);
  }

  staleness(ref: EntryRef, nowMs: number): number {
    return this.#live.access.staleness(this.#live.store.entries.accessClock(ref), nowMs);
  }

  touch(ref: EntryRef, nowMs: number): void {
    const { store, access } = this.#live;
    const { entries } = store;
    // Only an LFU counter depends on the previous value.
    const previous = access.countsUses ? entries.accessClock(ref) : 0;
    entries.setAccessClock(ref, access.use(previous, nowMs));
  }

  bringUse(ref: EntryRef, use: BroughtUse, nowMs: number): void {
    const { store, access } = this.#live;
    store.entries.setAccessClock(ref, access.brought(use, nowMs));
  }

  get countsUses(): boolean {
    return this.#live.access.countsUses;
  }

  set countsUses(countsUses: boolean) {
    this.#live.access.countsUses = countsUses;
  }

  databaseOf(ref: EntryRef): number {
    return this.#live.store.entries.databaseOf(ref);
  }

  keyLength(ref: EntryRef): number {
    return this.#live.store.entries.keyLength(ref);
  }

  keyBuffer(ref: EntryRef): Buffer {
    return this.#live.store.entries.keyBuffer(ref);
  }

  keyStart(ref: EntryRef): number {
    return this.#live.store.entries.keyStart(ref);
  }

  valueLength(ref: EntryRef): number {
    return this.#live.store.entries.valueLength(ref);
  }

  valueBuffer(ref: EntryRef): Buffer {
    return this.#live.store.entries.valueBuffer(ref);
  }

  valueStart(ref: EntryRef): number {
    return this.#live.store.entries.valueStart(ref);
  }

  copyValue(ref: EntryRef, target: DataView, at: number): void {
    this.#strings.copy(ref, target, at);
  }

  isInteger(ref: EntryRef): boolean {
    return this.#strings.isInteger(ref);
  }

  isChangedString(ref: EntryRef): boolean {
    return this.#live.store.entries.typeByte(ref) === CHANGED_STRING_TYPE_BYTE;
  }

  /** Whether strings that are modified in place get their own encoding. This stays off until all members support it. */
  set marksChangedStrings(marks: boolean) {
    this.#strings.marksChanges = marks;
  }

  /** Counts the entry's block and external Buffers, its share of the index, and an estimate of its pages. */
  entryBytes(ref: EntryRef, isAgreed = false): number {
    return this.sizes.sampledBytes(ref, isAgreed);
  }

  setString(
    key: ByteRange,
    value: ByteRange,
    options: { readonly expireAtMs: number; readonly nowMs: number },
  ): EntryRef {
    const { expireAtMs, nowMs } = options;
    return this.#strings.set(
      key.buffer,
      key.start,
      key.end,
      value.buffer,
      value.start,
      value.end,
      expireAtMs,
      nowMs,
    );
  }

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

  resizeString(
    ref: EntryRef,
    length: number,
    isChange = true,
    from?: number,
    to?: number,
  ): EntryRef {
    return this.#strings.resize(ref, length, isChange, from, to);
  }

  setExpireAt(ref: EntryRef, expireAtMs: number): EntryRef {
    return this.#live.setExpireAt(ref, expireAtMs);
  }

  remove(buffer: Uint8Array, start: number, end: number, nowMs: number): boolean {
    return this.#live.remove(buffer, start, end, nowMs);
  }

  copyTo(ref: EntryRef, to: ByteRange, nowMs: number): EntryRef {
    const copied = this.#live.copyTo(ref, to, nowMs);
    if (copied !== ref && (this.#live.store.entries.typeByte(copied) & HAS_PAGES) !== 0) {
      this.#pagedOf(copied).separate(copied);
    }
    return copied;
  }

  moveTo(ref: EntryRef, to: ByteRange, nowMs: number): EntryRef {
    const hasPages = (this.#live.store.entries.typeByte(ref) & HAS_PAGES) !== 0;
    const paged = hasPages ? this.#pagedOf(ref) : null;
    paged?.leaveKey?.(ref);
    const moved = this.#live.moveTo(ref, to, nowMs);
    paged?.takeKey?.(moved);
    return moved;
  }

  exchange(ref: EntryRef, key: ByteRange, build: () => boolean): boolean {
    try {
      return exchangeValue(this.#live, ref, key, build);
    } finally {
      // Two hashes with the same earliest deadline share one record in the calendar, which left with the discarded one.
      const kept = ref === 0 ? 0 : this.#live.find(key.buffer, key.start, key.end, 0);
      if (kept !== 0) this.hashes.paged.ensureListed(kept);
    }
  }

  clear(): void {
    this.#databases.clearAll();
  }

  clearDatabase(): void {
    this.#databases.clear(false);
  }

  clearDatabaseLazily(): void {
    this.#databases.clear(true);
  }

  exchangeDatabases(first: number, second: number): void {
    this.#databases.exchange(first, second);
  }

  scan(cursor: bigint, count: number, nowMs: number, visit: (ref: EntryRef) => void): bigint {
    return this.#walks.scan(cursor, count, nowMs, visit);
  }

  scanAll(cursor: bigint, count: number, nowMs: number, visit: (ref: EntryRef) => void): bigint {
    return this.#walks.scanAll(cursor, count, nowMs, visit);
  }

  groupKeys(groupOf: GroupOf): KeyGroups {
    return new KeyGroups(this.#live, groupOf);
  }

  forEach(nowMs: number, visit: (ref: EntryRef) => void): void {
    this.#walks.forEach(nowMs, visit);
  }

  randomKey(random: () => number, nowMs: number): EntryRef {
    return this.#walks.randomKey(random, nowMs);
  }

  sampleVolatile(count: number, random: () => number, visit: (ref: EntryRef) => void): void {
    this.#live.store.volatile.sample(count, random, visit);
  }

  collectExpired(
    nowMs: number,
    budget: { readonly limit: number; readonly examineMax: number },
    visit: (ref: EntryRef) => void,
  ): void {
    this.#live.store.volatile.collectExpired(nowMs, budget, visit);
  }

  averageTtlMs(nowMs: number, database: number): number {
    return this.#live.store.volatile.averageTtlMs(nowMs, database);
  }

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
    const keys = this.#live.epochs.begin(this.#live.store, version);
    return version === FORMAT_VERSION_WITHOUT_PAGES
      ? keys
      : new PagedSnapshot(keys, pages.epochs.begin(pages.store, version));
  }

  /** Whether a snapshot or state hash is in progress. Only one can run at a time. */
  get isWalked(): boolean {
    return this.#live.epochs.isRunning || this.#pages.live.epochs.isRunning;
  }

  restore(options: RestoreOptions = {}): Pick<RestoreSession, "write" | "end"> {
    this.#requireEmpty();
    return new RestoreSession(options, {
      keys: this.#live,
      pages: this.#pages.live,
      segments: this.cold.segments,
      settle: (onInvalid) => {
        settleRestoredPages(this.#live, this.#pages, this.#collections, onInvalid);
        this.#flushed.recount();
      },
      clear: () => this.clear(),
    });
  }

  stateHash(): string {
    return stateHashOf([this.#live.store, this.#pages.live.store]);
  }

  /**
   * Throws a `KeyspaceError` (INVARIANT) if the index, the arena, the expiry table and the accounting are inconsistent. It scans
   * everything, so it is meant for tests and drills.
   */
  checkInvariants(): void {
    for (const live of [this.#live, this.#pages.live]) {
      live.store.checkInvariants((ref) => live.hashOf(ref));
    }
    checkPages(this.#live, this.#pages, this.#collections);
    this.cold.checkInvariants();
  }

  #pagedOf(ref: EntryRef): PagedValue {
    return pagedValueOf(this.#collections, this.#live.store.entries.typeByte(ref));
  }

  #requireEmpty(): void {
    if (this.#live.store.index.size > 0 || this.#pages.count > 0 || this.isWalked) {
      throw new KeyspaceError("RESTORE_NOT_EMPTY", "only an empty keyspace can be restored");
    }
  }
}

function usedBytesOf({ store, epochs }: LiveEntries): number {
  return store.usedBytes + epochs.bytesBesides(store);
}
