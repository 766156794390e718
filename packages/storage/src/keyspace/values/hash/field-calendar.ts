/**
 * An index of all hashes with expiring fields, ordered by their earliest deadline, so that the leader finds due fields without a scan. It
 * is a replicated tree like those of collections, with these keys:
 *
 *   | earliest deadline 48 bits | key |
 *
 * Each database has its own tree.
 */
import { DATABASES, PARTITIONS } from "../../entries/entry-layout.ts";
import { KeyspaceError } from "../../entries/errors.ts";
import type { LiveEntries } from "../../entries/live-entries.ts";
import type { EntryRef } from "../../entries/ports.ts";
import { PageTree } from "../../pages/page-tree.ts";
import { calendarPage, type Pages } from "../../pages/pages.ts";
import { checkTree } from "../../pages/tree-check.ts";
import { TREE_ROOT_BYTES, TreeRoot } from "../../pages/tree-root.ts";
import { TIME_BYTES, timeAt, TimedKey } from "./timed-key.ts";

export class FieldCalendar {
  readonly #live: LiveEntries;
  readonly #pages: Pages;
  readonly #tree: PageTree;
  readonly #root: TreeRoot = new TreeRoot();
  readonly #listing: TimedKey = new TimedKey();
  #emptyAtChanges = -1;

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
    const { id, height, count } = this.#load(first);
    this.#load(second);
    this.#save(first);
    Object.assign(this.#root, { id, height, count });
    this.#save(second);
  }

  /** Visits hashes that have expired fields, until `visit` returns false. */
  visitDue(nowMs: number, visit: (ref: EntryRef) => boolean): void {
    for (let database = 0; database < DATABASES; database += 1) {
      const { count } = this.#load(database);
      for (let rank = 0; rank < count; rank += 1) {
        this.#tree.seek(this.#root, rank);
        const { buffer, keyStart, keyEnd } = this.#tree.at;
        if (timeAt(buffer, keyStart) >= nowMs) break;
        if (!visit(this.#find(database, buffer, keyStart + TIME_BYTES, keyEnd))) return;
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
      this.#checkListings(database, earliestOf);
    }
  }

  #checkListings(database: number, earliestOf: (ref: EntryRef) => number): void {
    const root = this.#load(database);
    for (let rank = 0; rank < root.count; rank += 1) {
      this.#tree.seek(root, rank);
      const { buffer, keyStart, keyEnd } = this.#tree.at;
      const ref = this.#find(database, buffer, keyStart + TIME_BYTES, keyEnd);
      if (ref === 0 || earliestOf(ref) !== timeAt(buffer, keyStart)) {
        throw new KeyspaceError("TREE_BROKEN", "a hash is listed whose fields do not expire then");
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
