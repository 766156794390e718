/** Scans the keys of the selected database or of all databases. A cursor is a hash, so it survives changes to the index. */
import { HASH_END } from "./hash.ts";
import type { LiveEntries } from "./live-entries.ts";
import type { EntryRef } from "./ports.ts";
import { pickRandom } from "./random-pick.ts";

/** Skipping this many keys of other databases costs about as much as visiting one key. */
const PASSED_PER_VISITED = 32;

export class KeyWalks {
  readonly #live: LiveEntries;

  constructor(live: LiveEntries) {
    this.#live = live;
  }

  /** See KeyspaceApi.scan. */
  scan(cursor: bigint, count: number, nowMs: number, visit: (ref: EntryRef) => void): bigint {
    const { index, entries } = this.#live.store;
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

  /** See KeyspaceApi.scanAll. */
  scanAll(cursor: bigint, count: number, nowMs: number, visit: (ref: EntryRef) => void): bigint {
    const { entries } = this.#live.store;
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
    const next = this.#live.store.index.walk(Number(cursor), Infinity, (ref) => {
      left -= visit(ref);
      return left > 0;
    });
    return next === HASH_END ? 0n : BigInt(next);
  }

  /** See KeyspaceApi.forEach. */
  forEach(nowMs: number, visit: (ref: EntryRef) => void): void {
    const { index, entries } = this.#live.store;
    const { database } = entries;
    if (index.sizeOf(database) === 0) return;
    index.walk(0, Infinity, (ref) => {
      if (entries.databaseOf(ref) === database && !entries.isExpired(ref, nowMs)) {
        visit(ref);
      }
      return true;
    });
  }

  /** See KeyspaceApi.randomKey. */
  randomKey(random: () => number, nowMs: number): EntryRef {
    const { index, entries } = this.#live.store;
    const { database } = entries;
    const size = index.sizeOf(database);
    if (size === 0) return 0;
    const among = (ref: EntryRef): boolean => entries.databaseOf(ref) === database;
    const isHere = (ref: EntryRef): boolean => among(ref) && !entries.isExpired(ref, nowMs);
    return pickRandom(index, random, isHere, { rarity: index.size / size, among });
  }
}
