import { TYPE_MASK, VALUE_TYPE_MAX, type ValueType } from "./values/value-type.ts";
import { HASH_END, HASH_BITS } from "./entries/hash.ts";
import type { LiveEntries } from "./entries/live-entries.ts";
import type { EntryRef } from "./entries/ports.ts";
import type { HashIndex } from "./entries/hash-index.ts";
import type { BroughtUse } from "./entries/access-clock.ts";
import { assertInvariant } from "./entries/errors.ts";
import { isCanonicalInteger, INTEGER_TEXT_BYTES_MAX } from "./values/canonical-integer.ts";
import { CHANGED_STRING_TYPE_BYTE, STRING_TYPE_BYTE } from "./values/strings.ts";
import { wordsOf, copyWords } from "./entries/copy-bytes.ts";

/** Skipping this many keys of other databases costs about as much as visiting one key. */
const PASSED_PER_VISITED = 32;

/**
 * The part of `Keyspace` that changes no replicated state: lookups, the fields of an entry, scans and samples. A scan's cursor is a
 * hash, so it survives changes to the index.
 */
export class KeyspaceReader {
  protected readonly live: LiveEntries;

  constructor(live: LiveEntries) {
    this.live = live;
  }

  /**
   * The selected database, in which keys are found, created and scanned. Code that runs a client's command sets it first and restores it
   * afterwards. All other code uses database 0.
   */
  get database(): number {
    return this.live.store.entries.database;
  }

  set database(database: number) {
    this.live.store.entries.database = database;
  }

  sizeOf(database: number): number {
    return this.live.store.index.sizeOf(database);
  }

  volatileSizeOf(database: number): number {
    return this.live.store.volatile.countOf(database);
  }

  /** Returns 0 if the key is missing or expired. */
  find(buffer: Uint8Array, start: number, end: number, nowMs: number): EntryRef {
    return this.live.find(buffer, start, end, nowMs);
  }

  type(ref: EntryRef): ValueType {
    const type = this.live.store.entries.typeByte(ref) & TYPE_MASK;
    assertInvariant(type <= VALUE_TYPE_MAX, "an entry has an unknown type");
    return type as ValueType;
  }

  /** Unix time in ms, 0 when it does not expire. */
  expireAtMs(ref: EntryRef): number {
    return this.live.store.entries.expireAtMs(ref);
  }

  /**
   * Seconds since it was last read or written, by the node's own access clock (`touch`); not replicated. Returns 0 for an entry
   * that has not been accessed since it was restored from a snapshot.
   */
  idleSeconds(ref: EntryRef, nowMs: number): number {
    return this.live.access.idleSeconds(this.live.store.entries.accessClock(ref), nowMs);
  }

  /** The logarithmic LFU counter of Redis, 0 to 255. It is meaningful only with `countsUses`. */
  frequency(ref: EntryRef, nowMs: number): number {
    return this.live.access.frequency(this.live.store.entries.accessClock(ref), nowMs);
  }

  /** An eviction score up to 2^32-1, from the idle time or the LFU counter. Higher scores are evicted first. */
  staleness(ref: EntryRef, nowMs: number): number {
    return this.live.access.staleness(this.live.store.entries.accessClock(ref), nowMs);
  }

  touch(ref: EntryRef, nowMs: number): void {
    const { store, access } = this.live;
    const { entries } = store;
    // Only an LFU counter depends on the previous value.
    const previous = access.countsUses ? entries.accessClock(ref) : 0;
    entries.setAccessClock(ref, access.use(previous, nowMs));
  }

  /** Sets the idle time or LFU counter that a restored key had at its source. */
  bringUse(ref: EntryRef, use: BroughtUse, nowMs: number): void {
    const { store, access } = this.live;
    store.entries.setAccessClock(ref, access.brought(use, nowMs));
  }

  /**
   * Whether entries record their access frequency (LFU) instead of their last access (LRU). Only apply changes this, because the policy is
   * cluster-wide. The recorded values are local to each node.
   */
  get countsUses(): boolean {
    return this.live.access.countsUses;
  }

  set countsUses(countsUses: boolean) {
    this.live.access.countsUses = countsUses;
  }

  databaseOf(ref: EntryRef): number {
    return this.live.store.entries.databaseOf(ref);
  }

  keyLength(ref: EntryRef): number {
    return this.live.store.entries.keyLength(ref);
  }

  /** Where the key's bytes are: `keyBuffer(ref).subarray(keyStart(ref), keyStart(ref) + keyLength(ref))`. */
  keyBuffer(ref: EntryRef): Buffer {
    return this.live.store.entries.keyBuffer(ref);
  }

  keyStart(ref: EntryRef): number {
    return this.live.store.entries.keyStart(ref);
  }

  valueLength(ref: EntryRef): number {
    return this.live.store.entries.valueLength(ref);
  }

  /** For a cold value this may block on the disk or throw COLD_UNREADABLE, unless the caller has loaded the value before. */
  valueBuffer(ref: EntryRef): Buffer {
    return this.live.store.entries.valueBuffer(ref);
  }

  valueStart(ref: EntryRef): number {
    return this.live.store.entries.valueStart(ref);
  }

  /** Copies a value of up to `WORD_COPY_BYTES_MAX` bytes to `target[at...]`. */
  copyValue(ref: EntryRef, target: DataView, at: number): void {
    const { entries } = this.live.store;
    const source = entries.isWide(ref)
      ? wordsOf(entries.valueBuffer(ref))
      : entries.arena.viewOf(ref);
    copyWords(source, entries.valueStart(ref), entries.valueLength(ref), target, at);
  }

  /** Whether the value is the canonical form of a 64-bit integer (OBJECT ENCODING int). */
  isInteger(ref: EntryRef): boolean {
    const entries = this.live.store.entries;
    const length = entries.valueLength(ref);
    if (length > INTEGER_TEXT_BYTES_MAX || entries.typeByte(ref) !== STRING_TYPE_BYTE) {
      return false;
    }
    const start = entries.valueStart(ref);
    return isCanonicalInteger(entries.valueBuffer(ref), start, start + length);
  }

  /** Whether the string was last modified in place, which OBJECT ENCODING reports as "raw". */
  isChangedString(ref: EntryRef): boolean {
    return this.live.store.entries.typeByte(ref) === CHANGED_STRING_TYPE_BYTE;
  }

  /** Samples about `count` keys with an expiry, including expired ones. It visits all of them if there are at most `count`. */
  sampleVolatile(count: number, random: () => number, visit: (ref: EntryRef) => void): void {
    this.live.store.volatile.sample(count, random, visit);
  }

  /** Visits up to `limit` expired keys. It examines at most `examineMax` entries, continuing where the last call stopped. */
  collectExpired(
    nowMs: number,
    budget: { readonly limit: number; readonly examineMax: number },
    visit: (ref: EntryRef) => void,
  ): void {
    this.live.store.volatile.collectExpired(nowMs, budget, visit);
  }

  /** The average TTL of a sample of the database's volatile keys (`avg_ttl` in INFO keyspace). */
  averageTtlMs(nowMs: number, database: number): number {
    return this.live.store.volatile.averageTtlMs(nowMs, database);
  }

  /**
   * Visits some unexpired keys and returns the next cursor, or 0 at the end. As in Redis, a key that exists throughout the scan is visited
   * at least once, even while the index grows.
   */
  scan(cursor: bigint, count: number, nowMs: number, visit: (ref: EntryRef) => void): bigint {
    const { index, entries } = this.live.store;
    const { database } = entries;
    const size = index.sizeOf(database);
    if (size === 0) return 0n;
    if (size === index.size) return this.scanAll(cursor, count, nowMs, visit);
    return this.#walk(cursor, count, (ref) => {
      if (entries.databaseOf(ref) !== database) return 1 / PASSED_PER_VISITED;
      if (!entries.isExpired(ref, nowMs)) visit(ref);
      return 1;
    });
  }

  /** Like `scan`, but covers all databases. */
  scanAll(cursor: bigint, count: number, nowMs: number, visit: (ref: EntryRef) => void): bigint {
    const { entries } = this.live.store;
    // Expired entries count too. That bounds the work per call, and how much the results of replicas can differ.
    return this.#walk(cursor, count, (ref) => {
      if (!entries.isExpired(ref, nowMs) && !entries.isFlushed(ref)) visit(ref);
      return 1;
    });
  }

  /** Scans until the values returned by `visit` add up to `count`. */
  #walk(cursor: bigint, count: number, visit: (ref: EntryRef) => number): bigint {
    if (cursor < 0n || cursor >= BigInt(HASH_END)) {
      return 0n;
    }
    let left = count;
    const next = this.live.store.index.walk(Number(cursor), Infinity, (ref) => {
      left -= visit(ref);
      return left > 0;
    });
    return next === HASH_END ? 0n : BigInt(next);
  }

  /** Visits every unexpired key (KEYS). */
  forEach(nowMs: number, visit: (ref: EntryRef) => void): void {
    const { index, entries } = this.live.store;
    const { database } = entries;
    if (index.sizeOf(database) === 0) return;
    index.walk(0, Infinity, (ref) => {
      if (entries.databaseOf(ref) === database && !entries.isExpired(ref, nowMs)) {
        visit(ref);
      }
      return true;
    });
  }

  /** Picks an unexpired key, or returns 0 if none is found. `random` returns numbers in [0, 1). */
  randomKey(random: () => number, nowMs: number): EntryRef {
    const { index, entries } = this.live.store;
    const { database } = entries;
    const size = index.sizeOf(database);
    if (size === 0) return 0;
    const among = (ref: EntryRef): boolean => entries.databaseOf(ref) === database;
    const isHere = (ref: EntryRef): boolean => among(ref) && !entries.isExpired(ref, nowMs);
    return pickRandom(index, random, isHere, { rarity: index.size / size, among });
  }
}

/** A hash range is assumed to hold at most this many entries. About one range in a million holds more. */
const RANGE_ENTRIES_MAX = 16;
const TRIES_MAX = 64;
const FALLBACK_ENTRIES_MAX = 4096;
/** If the current database has less than 1 / RARE of all keys, the pick is its first key after a random hash. */
const RARE = 16;

/**
 * Picks a random entry that satisfies `accepts`, or returns 0 if none is found.
 *
 * It draws a hash range with about three entries and an index below 16, and retries if the range has no entry at that index. The pick is
 * uniform and depends only on the keys and the random numbers, not on the index layout, so a script behaves the same on every replica.
 *
 * After 64 misses (nearly all entries have expired), it takes the first accepted entry after a random hash. It examines at most 4,096
 * entries, because bounded work matters more than finding the last key among millions.
 *
 * `among` selects the entries of the current database. Only those are counted, because the order of equal keys in different databases is
 * unspecified. `rarity` is the ratio of all entries to those, and scales the search limit for a small database.
 */
function pickRandom(
  index: HashIndex,
  random: () => number,
  accepts: (reference: number) => boolean,
  { rarity, among }: { readonly rarity: number; readonly among: (reference: number) => boolean },
): number {
  if (index.size === 0) {
    return 0;
  }
  if (rarity > RARE) {
    const lookedAtMax = FALLBACK_ENTRIES_MAX * rarity;
    return firstBehind(index, Math.floor(random() * HASH_END), accepts, lookedAtMax);
  }
  const rangeBits = Math.min(HASH_BITS, Math.max(0, Math.floor(Math.log2(index.size)) - 1));
  const rangeHashes = 2 ** (HASH_BITS - rangeBits);
  for (let tries = 0; tries < TRIES_MAX; tries += 1) {
    const from = Math.floor(random() * 2 ** rangeBits) * rangeHashes;
    const number = Math.floor(random() * RANGE_ENTRIES_MAX);
    let reference = 0;
    let passed = 0;
    index.walk(from, Infinity, (each, hash) => {
      if (hash >= from + rangeHashes) return false;
      if (among(each) && passed++ === number) reference = each;
      return reference === 0;
    });
    if (reference !== 0 && accepts(reference)) {
      return reference;
    }
  }
  return firstBehind(index, Math.floor(random() * HASH_END), accepts, FALLBACK_ENTRIES_MAX);
}

function firstBehind(
  index: HashIndex,
  fromHash: number,
  accepts: (reference: number) => boolean,
  lookedAtMax: number,
): number {
  let left = lookedAtMax;
  let found = 0;
  const look = (reference: number): boolean => {
    left -= 1;
    if (found === 0 && accepts(reference)) {
      found = reference;
    }
    return found === 0 && left > 0;
  };
  index.walk(fromHash, Infinity, look);
  if (found === 0 && left > 0) {
    index.walk(0, Infinity, look);
  }
  return found;
}
