/**
 * The keys that BLESS protects from eviction. An entry has no spare bit, so each database lists their names in a tree. Snapshots, the
 * journal and the state hash cover its pages like any others.
 */
import { DATABASES, PARTITIONS } from "../entries/entry-layout.ts";
import type { LiveEntries } from "../entries/live-entries.ts";
import type { EntryRef, KeyMarks } from "../entries/ports.ts";
import { DatabaseTrees } from "../pages/database-trees.ts";
import { KeyList, type Pages } from "../pages/pages.ts";
import { TreeCursor } from "../pages/tree-walk.ts";
import { HASH_PREFIX_BYTES, HashedKey, scanByHash } from "./hashed-tree.ts";

export class BlessedKeys implements KeyMarks {
  readonly trees: DatabaseTrees;
  readonly #live: LiveEntries;
  readonly #pages: Pages;
  readonly #name: HashedKey;
  #counted = { count: 0, volatileSize: 0, volatile: 0 };

  constructor(live: LiveEntries, pages: Pages) {
    this.#live = live;
    this.#pages = pages;
    this.#name = new HashedKey(live.hasher);
    this.trees = new DatabaseTrees(pages, KeyList.Blessed, {
      element: "key",
      keyBytesMin: HASH_PREFIX_BYTES,
      hashOffset: 0,
      leafBytesMax: 1000,
    });
  }

  /** The number of blessed keys in all databases. */
  get count(): number {
    let count = 0;
    for (let database = 0; database < DATABASES && this.#live.marks !== null; database += 1)
      count += this.trees.load(database).count;
    return count;
  }

  /** Whether any of the `volatileSize` keys with an expiry is not blessed. The answer may be briefly out of date, so apply must not ask. */
  leaveVolatile(volatileSize: number): boolean {
    const { count } = this;
    if (volatileSize > count || count === 0) return volatileSize > 0;
    if (this.#counted.count !== count || this.#counted.volatileSize !== volatileSize) {
      const { entries } = this.#live.store;
      let volatile = 0;
      for (let database = 0; database < DATABASES; database += 1)
        this.#live.inDatabase(database, () =>
          this.scan(0, Infinity, (ref) => (volatile += Number(entries.hasExpiry(ref)))),
        );
      this.#counted = { count, volatileSize, volatile };
    }
    return volatileSize > this.#counted.volatile;
  }

  has(ref: EntryRef): boolean {
    if (this.#live.marks === null) return false;
    const root = this.trees.load(this.#live.store.entries.databaseOf(ref));
    if (root.count === 0) return false;
    const { buffer, start, end } = this.#nameOf(ref);
    return this.trees.tree.find(root, buffer, start, end);
  }

  /** Returns whether that is a change. */
  set(ref: EntryRef, isBlessed: boolean): boolean {
    if (this.has(ref) === isBlessed) return false;
    const live = this.#live;
    const { trees } = this;
    const database = live.store.entries.databaseOf(ref);
    live.meter?.count(ref, -1);
    live.marks = this;
    this.#pages.growth.without(() => {
      const name = this.#nameOf(ref);
      if (isBlessed) trees.tree.put(trees.load(database), name, null);
      else trees.tree.delete(trees.load(database), name.buffer, name.start, name.end);
      trees.save(database);
    });
    live.meter?.count(ref, 1);
    return true;
  }

  /** Visits about `count` keys of the selected database, including expired ones. Returns the next cursor, or 0 at the end. */
  scan(cursor: number, count: number, visit: (ref: EntryRef) => void): number {
    return this.scanNames(this.#live.store.entries.database, cursor, count, (...name) => {
      const ref = this.#live.find(...name, 0);
      if (ref !== 0) visit(ref);
    });
  }

  /** Like `scan`, without looking the keys up. */
  scanNames(
    database: number,
    cursor: number,
    count: number,
    visit: (buffer: Buffer, start: number, end: number) => void,
  ): number {
    const root = this.trees.load(database);
    if (root.count === 0) return 0;
    const names = new TreeCursor(this.#pages, this.trees.tree.shape, root);
    return scanByHash(names, cursor, count, () => {
      const { buffer, keyStart, keyEnd } = names.at;
      visit(buffer, keyStart + HASH_PREFIX_BYTES, keyEnd);
    });
  }

  /** Call this after a restore. Until a key has been blessed, no other operation pays for the marks. */
  restored(): void {
    for (let database = 0; database < PARTITIONS; database += 1)
      if (this.trees.load(database).count > 0) this.#live.marks = this;
  }

  #nameOf(ref: EntryRef): HashedKey {
    const { entries } = this.#live.store;
    const start = entries.keyStart(ref);
    return this.#name.set(entries.keyBuffer(ref), start, start + entries.keyLength(ref));
  }
}
