/**
 * The deadlines of hash fields and set members. A collection with expiring elements is listed in the calendar, and has two additional
 * trees with one record per expiring element:
 *
 *   hash of the name, name → deadline 48 bits
 *   deadline, hash of the name, name
 *
 * Other collections have no such overhead.
 */
import { PrefixedKey, HASH_PREFIX_BYTES, HashedKey } from "../hashed-tree.ts";
import { DATABASES, PARTITIONS } from "../../entries/entry-layout.ts";
import { KeyspaceError } from "../../entries/errors.ts";
import type { LiveEntries } from "../../entries/live-entries.ts";
import type { EntryRef, ByteRange } from "../../entries/ports.ts";
import { PageTree } from "../../pages/page-tree.ts";
import { KeyList, type Pages } from "../../pages/pages.ts";
import { DatabaseTrees } from "../../pages/database-trees.ts";
import { TreeRoot } from "../../pages/tree-root.ts";
import type { CollectionEntries, TreesInValue } from "../collection-entries.ts";

/** Unix ms below 2^48, big-endian. */
const TIME_BYTES = 6;
const TWO_24 = 0x1000000;

/** A tree key with a timestamp prefix, so that keys sort by time. */
class TimedKey extends PrefixedKey {
  constructor() {
    super(TIME_BYTES);
  }

  set(timeMs: number, bytes: Uint8Array, start: number, end: number): this {
    this.copy(bytes, start, end);
    writeTime(this.buffer, timeMs);
    return this;
  }
}

/** Buffer's own methods for 48 bits are several times slower. */
function timeAt(buffer: Buffer, at: number): number {
  const high = (buffer[at] << 16) | (buffer[at + 1] << 8) | buffer[at + 2];
  return high * TWO_24 + ((buffer[at + 3] << 16) | (buffer[at + 4] << 8) | buffer[at + 5]);
}

function writeTime(buffer: Buffer, timeMs: number): void {
  const high = Math.floor(timeMs / TWO_24) | 0;
  const low = timeMs | 0;
  buffer[0] = high >>> 16;
  buffer[1] = high >>> 8;
  buffer[2] = high;
  buffer[3] = low >>> 16;
  buffer[4] = low >>> 8;
  buffer[5] = low;
}

/**
 * An index of all collections with expiring elements, ordered by their earliest deadline, so that the leader finds due elements without a scan. It
 * is a replicated tree like those of collections, with these keys:
 *
 *   | earliest deadline 48 bits | key |
 *
 * Each database has its own tree.
 */
export class Calendar {
  /**
   * Whether every collection with expiring elements must be listed. Up to release 0.3.0, RESTORE could leave a hash out. While this is off,
   * that still happens and is tolerated, so that all replicas of such a log have the same pages.
   */
  listsAll = true;
  readonly trees: DatabaseTrees;
  readonly #live: LiveEntries;
  readonly #pages: Pages;
  readonly #tree: PageTree;
  readonly #root: TreeRoot;
  readonly #listing: TimedKey = new TimedKey();
  #emptyAtChanges = -1;
  #nextDue: readonly [database: number, rank: number] = [0, 0];

  constructor(live: LiveEntries, pages: Pages) {
    this.#live = live;
    this.#pages = pages;
    const shape = { element: "key", keyBytesMin: TIME_BYTES, leafBytesMax: 1000 } as const;
    this.trees = new DatabaseTrees(pages, KeyList.Calendar, shape);
    this.#tree = this.trees.tree;
    this.#root = this.trees.root;
  }

  /** True if no element expires. Every linearizable read checks this, so the result is cached until a page is created or freed. */
  get isEmpty(): boolean {
    const { count, changes } = this.#pages;
    if (count === 0 || changes === this.#emptyAtChanges) return true;
    for (let database = 0; database < DATABASES; database += 1) {
      if (this.trees.load(database).count > 0) return false;
    }
    this.#emptyAtChanges = changes;
    return true;
  }

  /** Records that a collection's earliest deadline changed from `beforeMs` to `afterMs`. 0 means none. */
  move(ref: EntryRef, beforeMs: number, afterMs: number): void {
    if (beforeMs === afterMs) return;
    if (this.#pages.growth.isOn)
      return this.#pages.growth.without(() => this.move(ref, beforeMs, afterMs));
    const database = this.#live.store.entries.databaseOf(ref);
    this.trees.load(database);
    if (beforeMs !== 0) {
      const old = this.#listingOf(ref, beforeMs);
      this.#tree.delete(this.#root, old.buffer, old.start, old.end);
    }
    if (afterMs !== 0) this.#tree.put(this.#root, this.#listingOf(ref, afterMs), null);
    this.trees.save(database);
    this.#emptyAtChanges = -1;
  }

  /** The number of keys of a database that have expiring elements. */
  countOf(database: number): number {
    return this.trees.load(database).count;
  }

  exchange(first: number, second: number): void {
    this.trees.exchange(first, second);
    this.#emptyAtChanges = -1;
  }

  /** Visits the keys that have expired elements, until `visit` returns false. With `continues`, it begins where the last call has ended. */
  visitDue(nowMs: number, continues: boolean, visit: (ref: EntryRef) => boolean): void {
    let [database, rank] = continues ? this.#nextDue : [0, 0];
    this.#nextDue = [0, 0];
    for (; database < DATABASES; database += 1, rank = 0) {
      for (const { count } = this.trees.load(database); rank < count; rank += 1) {
        this.#tree.seek(this.#root, rank);
        const { buffer, keyStart, keyEnd } = this.#tree.at;
        if (timeAt(buffer, keyStart) >= nowMs) break;
        if (visit(this.#find(database, buffer, keyStart + TIME_BYTES, keyEnd))) continue;
        this.#nextDue = [database, rank + 1];
        return;
      }
    }
  }

  /** Throws TREE_BROKEN unless each record names a key and its earliest deadline. All trees must already be validated. */
  checkListings(earliestOf: (ref: EntryRef) => number): void {
    for (let database = 0; database < PARTITIONS; database += 1) {
      const root = this.trees.load(database);
      for (let rank = 0; rank < root.count; rank += 1) {
        this.#tree.seek(root, rank);
        const { buffer, keyStart, keyEnd } = this.#tree.at;
        const ref = this.#find(database, buffer, keyStart + TIME_BYTES, keyEnd);
        if (ref === 0 || earliestOf(ref) !== timeAt(buffer, keyStart)) {
          throw new KeyspaceError(
            "TREE_BROKEN",
            "a key is listed whose elements do not expire then",
          );
        }
      }
    }
  }

  /** Whether this key is listed under its earliest deadline. */
  has(ref: EntryRef, earliestMs: number): boolean {
    const { buffer, start, end } = this.#listingOf(ref, earliestMs);
    const root = this.trees.load(this.#live.store.entries.databaseOf(ref));
    return this.#tree.find(root, buffer, start, end);
  }

  #find(database: number, buffer: Buffer, start: number, end: number): EntryRef {
    const hash = this.#live.hasher.hash(buffer, start, end);
    const { index } = this.#live.store;
    return this.#live.inDatabase(database, () => index.find(hash, buffer, start, end));
  }

  #listingOf(ref: EntryRef, timeMs: number): TimedKey {
    const { entries } = this.#live.store;
    const start = entries.keyStart(ref);
    const end = start + entries.keyLength(ref);
    return this.#listing.set(timeMs, entries.keyBuffer(ref), start, end);
  }
}

const PLACE_BY_NAME = 1;
const PLACE_BY_TIME = 2;

/** Creates the two deadline trees: by name and by time. */
export function deadlineTrees(entries: CollectionEntries): readonly [PageTree, PageTree] {
  return [
    new PageTree(entries.pages, {
      element: "pair",
      keyBytesMin: HASH_PREFIX_BYTES,
      hashOffset: 0,
      valueBytes: TIME_BYTES,
      leafBytesMax: 1000,
    }),
    new PageTree(entries.pages, {
      element: "key",
      keyBytesMin: TIME_BYTES + HASH_PREFIX_BYTES,
      hashOffset: TIME_BYTES,
      leafBytesMax: 1000,
    }),
  ];
}

/** Operates on the collection last passed to `open`. Elements are identified by their keys in its tree, which include the hash. */
export class ElementDeadlines {
  readonly #trees: TreesInValue;
  readonly #calendar: Calendar;
  readonly #byName: PageTree;
  readonly #byTime: PageTree;
  readonly #nameRoot: TreeRoot = new TreeRoot();
  readonly #timeRoot: TreeRoot = new TreeRoot();
  readonly #timed: TimedKey = new TimedKey();
  readonly #name: HashedKey;
  /** The earliest deadline, or 0 if there is none. */
  earliestMs = 0;
  readonly #time = { buffer: Buffer.alloc(TIME_BYTES), start: 0, end: TIME_BYTES };

  /** `trees` covers all trees of the value, starting with that of the elements. */
  constructor(entries: CollectionEntries, trees: TreesInValue, calendar: Calendar) {
    this.#trees = trees;
    this.#calendar = calendar;
    [this.#byName, this.#byTime] = deadlineTrees(entries);
    this.#name = new HashedKey(entries.live.hasher);
  }

  open(ref: EntryRef): this {
    this.#trees.read(ref, PLACE_BY_NAME, this.#nameRoot);
    this.#trees.read(ref, PLACE_BY_TIME, this.#timeRoot);
    this.#findEarliest();
    return this;
  }

  /** The number of elements with a deadline. */
  get count(): number {
    return this.#nameRoot.count;
  }

  /** Counts the expired elements. Like a key, an element is still valid during the millisecond of its deadline. */
  expired(nowMs: number): number {
    if (this.earliestMs >= nowMs) return 0;
    const { buffer, start, end } = this.#timed.set(nowMs, this.#time.buffer, 0, 0);
    this.#byTime.find(this.#timeRoot, buffer, start, end);
    return this.#byTime.at.rank;
  }

  /** Returns an element's deadline, or 0 if it has none. */
  of(name: Uint8Array, start: number, end: number): number {
    if (!this.#byName.find(this.#nameRoot, name, start, end)) return 0;
    return timeAt(this.#byName.at.buffer, this.#byName.at.valueStart);
  }

  /** Sets an element's deadline, or removes it for 0. */
  change(ref: EntryRef, name: ByteRange, timeMs: number): void {
    const { buffer, start, end } = name;
    const oldMs = this.of(buffer, start, end);
    if (oldMs === timeMs) return;
    if (oldMs !== 0) {
      const old = this.#timed.set(oldMs, buffer, start, end);
      this.#byTime.delete(this.#timeRoot, old.buffer, old.start, old.end);
    }
    // The cursor of the tree by name is still where `of` has left it.
    if (timeMs === 0) this.#byName.removeFound(this.#nameRoot);
    else {
      writeTime(this.#time.buffer, timeMs);
      if (oldMs === 0) this.#byName.addKey(this.#nameRoot, name, this.#time);
      else this.#byName.replace(this.#nameRoot, this.#time);
      const timed = this.#timed.set(timeMs, buffer, start, end);
      if (!this.#byTime.findNearEnd(this.#timeRoot, timed))
        this.#byTime.addKey(this.#timeRoot, timed, null);
    }
    this.#save(ref);
  }

  /** Removes the `count` earliest deadlines, and passes their elements to `visit`. */
  takeFirst(ref: EntryRef, count: number, visit: (name: ByteRange) => void): void {
    for (let rank = 0; rank < count; rank += 1) {
      const name = this.#nameAt(rank);
      this.#byName.delete(this.#nameRoot, name.buffer, name.start, name.end);
      visit(name);
    }
    this.#byTime.remove(this.#timeRoot, 0, count);
    this.#save(ref);
  }

  /** Applies `rankOf` to the `count` elements that expire first, and returns the sorted results. */
  ranksOfFirst(count: number, rankOf: (name: ByteRange) => number): Float64Array {
    return Float64Array.from({ length: count }, (_, rank) => rankOf(this.#nameAt(rank))).sort();
  }

  #nameAt(rank: number): HashedKey {
    this.#byTime.seek(this.#timeRoot, rank);
    const { buffer, keyStart, keyEnd } = this.#byTime.at;
    return this.#name.set(buffer, keyStart + TIME_BYTES + HASH_PREFIX_BYTES, keyEnd);
  }

  #save(ref: EntryRef): void {
    this.#trees.write(ref, PLACE_BY_NAME, this.#nameRoot);
    this.#trees.write(ref, PLACE_BY_TIME, this.#timeRoot);
    const beforeMs = this.earliestMs;
    this.#findEarliest();
    this.#calendar.move(ref, beforeMs, this.earliestMs);
  }

  #findEarliest(): void {
    this.earliestMs = 0;
    if (this.#timeRoot.count === 0) return;
    this.#byTime.seek(this.#timeRoot, 0);
    this.earliestMs = timeAt(this.#byTime.at.buffer, this.#byTime.at.keyStart);
  }
}
