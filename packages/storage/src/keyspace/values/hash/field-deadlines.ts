/**
 * Field expiry. A hash with expiring fields is listed in the calendar, and has two additional trees with one element
 * per expiring field:
 *
 *   hash of the field, field → deadline 48 bits
 *   deadline, hash of the field, field
 *
 * Other hashes have no such overhead.
 */
import { PrefixedKey, HASH_PREFIX_BYTES, HashedKey } from "../hashed-tree.ts";
import { DATABASES, PARTITIONS } from "../../entries/entry-layout.ts";
import { KeyspaceError } from "../../entries/errors.ts";
import type { LiveEntries } from "../../entries/live-entries.ts";
import type { EntryRef, ByteRange } from "../../entries/ports.ts";
import { PageTree } from "../../pages/page-tree.ts";
import { calendarPage, type Pages } from "../../pages/pages.ts";
import { checkTree } from "../../pages/whole-tree.ts";
import { TREE_ROOT_BYTES, TreeRoot } from "../../pages/tree-root.ts";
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
 * An index of all hashes with expiring fields, ordered by their earliest deadline, so that the leader finds due fields without a scan. It
 * is a replicated tree like those of collections, with these keys:
 *
 *   | earliest deadline 48 bits | key |
 *
 * Each database has its own tree.
 */
export class FieldCalendar {
  readonly #live: LiveEntries;
  readonly #pages: Pages;
  readonly #tree: PageTree;
  readonly #root: TreeRoot = new TreeRoot();
  readonly #listing: TimedKey = new TimedKey();
  #emptyAtChanges = -1;
  #nextDue: readonly [database: number, rank: number] = [0, 0];

  constructor(live: LiveEntries, pages: Pages) {
    this.#live = live;
    this.#pages = pages;
    this.#tree = new PageTree(pages, {
      element: "key",
      keyBytesMin: TIME_BYTES,
      leafBytesMax: 1000,
    });
  }

  /** True if no field expires. Every linearizable read checks this, so the result is cached until a page is created or freed. */
  get isEmpty(): boolean {
    const { count, changes } = this.#pages;
    if (count === 0 || changes === this.#emptyAtChanges) return true;
    for (let database = 0; database < DATABASES; database += 1) {
      if (this.#load(database).count > 0) return false;
    }
    this.#emptyAtChanges = changes;
    return true;
  }

  /** Records that a hash's earliest deadline changed from `beforeMs` to `afterMs`. 0 means none. */
  move(ref: EntryRef, beforeMs: number, afterMs: number): void {
    if (beforeMs === afterMs) return;
    if (this.#pages.growth.isOn)
      return this.#pages.growth.without(() => this.move(ref, beforeMs, afterMs));
    const database = this.#live.store.entries.databaseOf(ref);
    this.#load(database);
    if (beforeMs !== 0) {
      const old = this.#listingOf(ref, beforeMs);
      this.#tree.delete(this.#root, old.buffer, old.start, old.end);
    }
    if (afterMs !== 0) this.#tree.put(this.#root, this.#listingOf(ref, afterMs), null);
    this.#save(database);
  }

  /** Swaps the trees of two databases. */
  exchange(first: number, second: number): void {
    this.#pages.growth.without(() => {
      const { id, height, count } = this.#load(first);
      this.#load(second);
      this.#save(first);
      Object.assign(this.#root, { id, height, count });
      this.#save(second);
    });
  }

  /** Visits hashes that have expired fields, until `visit` returns false. With `continues`, it begins where the last call has ended. */
  visitDue(nowMs: number, continues: boolean, visit: (ref: EntryRef) => boolean): void {
    let [database, rank] = continues ? this.#nextDue : [0, 0];
    this.#nextDue = [0, 0];
    for (; database < DATABASES; database += 1, rank = 0) {
      for (const { count } = this.#load(database); rank < count; rank += 1) {
        this.#tree.seek(this.#root, rank);
        const { buffer, keyStart, keyEnd } = this.#tree.at;
        if (timeAt(buffer, keyStart) >= nowMs) break;
        if (visit(this.#find(database, buffer, keyStart + TIME_BYTES, keyEnd))) continue;
        this.#nextDue = [database, rank + 1];
        return;
      }
    }
  }

  /** Throws TREE_BROKEN if a tree is corrupt. Returns the number of pages. */
  checkPages(): number {
    let pages = 0;
    for (let database = 0; database < PARTITIONS; database += 1) {
      const page = this.#pages.lookup(calendarPage(database));
      if (page === 0) continue;
      const isWhole = this.#pages.live.store.entries.valueLength(page) === TREE_ROOT_BYTES;
      if (!isWhole || this.#load(database).count === 0) {
        throw new KeyspaceError("TREE_BROKEN", "the calendar of fields is cut");
      }
      pages += checkTree(this.#pages, this.#tree.shape, this.#root) + 1;
    }
    return pages;
  }

  /** Throws TREE_BROKEN unless each record names a hash and its earliest deadline. All trees must already be validated. */
  checkListings(earliestOf: (ref: EntryRef) => number): void {
    for (let database = 0; database < PARTITIONS; database += 1) {
      const root = this.#load(database);
      for (let rank = 0; rank < root.count; rank += 1) {
        this.#tree.seek(root, rank);
        const { buffer, keyStart, keyEnd } = this.#tree.at;
        const ref = this.#find(database, buffer, keyStart + TIME_BYTES, keyEnd);
        if (ref === 0 || earliestOf(ref) !== timeAt(buffer, keyStart)) {
          throw new KeyspaceError(
            "TREE_BROKEN",
            "a hash is listed whose fields do not expire then",
          );
        }
      }
    }
  }

  /** Whether this hash is listed under its earliest deadline. */
  has(ref: EntryRef, earliestMs: number): boolean {
    const { buffer, start, end } = this.#listingOf(ref, earliestMs);
    const root = this.#load(this.#live.store.entries.databaseOf(ref));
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

  #load(database: number): TreeRoot {
    const page = this.#pages.lookup(calendarPage(database));
    const { entries } = this.#pages.live.store;
    if (page === 0) this.#root.clear();
    else this.#root.read(entries.valueBuffer(page), entries.valueStart(page));
    return this.#root;
  }

  #save(database: number): void {
    const id = calendarPage(database);
    if (this.#root.count === 0) {
      if (this.#pages.lookup(id) !== 0) this.#pages.free(id);
      return;
    }
    this.#emptyAtChanges = -1;
    const page = this.#pages.openKnown(id, TREE_ROOT_BYTES);
    const { entries } = this.#pages.live.store;
    this.#root.write(entries.valueBuffer(page), entries.valueStart(page));
  }
}

const PLACE_BY_FIELD = 1;
const PLACE_BY_TIME = 2;

/** Creates the two deadline trees: by field and by time. */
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

/** Operates on the hash last passed to `open`. Fields are identified by their keys in the field tree, which include the hash. */
export class FieldDeadlines {
  readonly #trees: TreesInValue;
  readonly #calendar: FieldCalendar;
  readonly #byField: PageTree;
  readonly #byTime: PageTree;
  readonly #fieldRoot: TreeRoot = new TreeRoot();
  readonly #timeRoot: TreeRoot = new TreeRoot();
  readonly #timed: TimedKey = new TimedKey();
  readonly #name: HashedKey;
  /** The earliest deadline, or 0 if there is none. */
  earliestMs = 0;
  readonly #time = { buffer: Buffer.alloc(TIME_BYTES), start: 0, end: TIME_BYTES };

  /** `trees` covers all trees of the value, starting with the field tree. */
  constructor(entries: CollectionEntries, trees: TreesInValue, calendar: FieldCalendar) {
    this.#trees = trees;
    this.#calendar = calendar;
    [this.#byField, this.#byTime] = deadlineTrees(entries);
    this.#name = new HashedKey(entries.live.hasher);
  }

  open(ref: EntryRef): this {
    this.#trees.read(ref, PLACE_BY_FIELD, this.#fieldRoot);
    this.#trees.read(ref, PLACE_BY_TIME, this.#timeRoot);
    this.#findEarliest();
    return this;
  }

  /** The number of fields with a deadline. */
  get count(): number {
    return this.#fieldRoot.count;
  }

  /** Counts the expired fields. Like a key, a field is still valid during the millisecond of its deadline. */
  expired(nowMs: number): number {
    if (this.earliestMs >= nowMs) return 0;
    const { buffer, start, end } = this.#timed.set(nowMs, this.#time.buffer, 0, 0);
    this.#byTime.find(this.#timeRoot, buffer, start, end);
    return this.#byTime.at.rank;
  }

  /** Returns a field's deadline, or 0 if it has none. */
  of(name: Uint8Array, start: number, end: number): number {
    if (!this.#byField.find(this.#fieldRoot, name, start, end)) return 0;
    return timeAt(this.#byField.at.buffer, this.#byField.at.valueStart);
  }

  /** Sets a field's deadline, or removes it for 0. */
  change(ref: EntryRef, name: ByteRange, timeMs: number): void {
    const { buffer, start, end } = name;
    const oldMs = this.of(buffer, start, end);
    if (oldMs === timeMs) return;
    if (oldMs !== 0) {
      const old = this.#timed.set(oldMs, buffer, start, end);
      this.#byTime.delete(this.#timeRoot, old.buffer, old.start, old.end);
    }
    // The cursor of the tree by field is still where `of` has left it.
    if (timeMs === 0) this.#byField.removeFound(this.#fieldRoot);
    else {
      writeTime(this.#time.buffer, timeMs);
      if (oldMs === 0) this.#byField.addKey(this.#fieldRoot, name, this.#time);
      else this.#byField.replace(this.#fieldRoot, this.#time);
      const timed = this.#timed.set(timeMs, buffer, start, end);
      if (!this.#byTime.findNearEnd(this.#timeRoot, timed))
        this.#byTime.addKey(this.#timeRoot, timed, null);
    }
    this.#save(ref);
  }

  /** Removes the `count` earliest deadlines, and passes their fields to `visit`. */
  takeFirst(ref: EntryRef, count: number, visit: (name: ByteRange) => void): void {
    for (let rank = 0; rank < count; rank += 1) {
      const name = this.#nameAt(rank);
      this.#byField.delete(this.#fieldRoot, name.buffer, name.start, name.end);
      visit(name);
    }
    this.#byTime.remove(this.#timeRoot, 0, count);
    this.#save(ref);
  }

  /** Applies `rankOf` to the `count` fields that expire first, and returns the sorted results. */
  ranksOfFirst(count: number, rankOf: (name: ByteRange) => number): Float64Array {
    return Float64Array.from({ length: count }, (_, rank) => rankOf(this.#nameAt(rank))).sort();
  }

  #nameAt(rank: number): HashedKey {
    this.#byTime.seek(this.#timeRoot, rank);
    const { buffer, keyStart, keyEnd } = this.#byTime.at;
    return this.#name.set(buffer, keyStart + TIME_BYTES + HASH_PREFIX_BYTES, keyEnd);
  }

  #save(ref: EntryRef): void {
    this.#trees.write(ref, PLACE_BY_FIELD, this.#fieldRoot);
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
