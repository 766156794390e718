/**
 * Stores the pages (B+ tree nodes) of large collections. A page is an entry in a separate store, keyed by its number,
 * so snapshots, accounting and the state hash treat it like any key.
 *
 * Page 0 (`BOOKS`) is the metadata page. It holds the next page number and the deleted trees that are not yet freed (see `bury`):
 *
 *   | next number 48 bits | ( page 48 bits | height ) ... |
 */
import type { ByteRange, EntryRef } from "../entries/ports.ts";
import { PAGE_ID_BYTES, readPageId, writePageId, type TreeRoot } from "./tree-root.ts";
import type { ArenaOptions } from "../entries/arena.ts";
import { PARTITIONS, type Stub, type StubOwner } from "../entries/entry-layout.ts";
import { assertInvariant } from "../entries/errors.ts";
import { LiveEntries } from "../entries/live-entries.ts";
import { exactBytes, type EntryMeasure } from "../entries/store.ts";
import { addToInnerCount, innerEnd, innerPageId } from "./inner-page.ts";
import { PageGrowth } from "./page-growth.ts";

/**
 * Observes the changes of one tree, identified by its root page. Page numbers are never reused, so a root other than `rootId` means a
 * different tree. A watcher may read pages but must not change them.
 */
export interface TreeWatcher {
  /**
   * The number of the tree's root page, which `TreeWatchers` keeps current. It is -1 once the watcher no longer follows
   * any tree.
   */
  rootId: number;
  /** Called when the watcher is detached other than by `remove`. */
  lost(): void;
  /** `added` elements are about to replace `removed` elements at `rank`. A new key is in `key`. */
  splicing(root: TreeRoot, rank: number, removed: number, added: number, key?: ByteRange): void;
}

export class TreeWatchers {
  readonly #byRootId = new Map<number, TreeWatcher>();

  /** The watchers that have been notified of a change since `forgetNotified`. */
  #notified: Set<TreeWatcher> | null = null;

  /** Returns the watcher to notify of a change. */
  of(root: TreeRoot): TreeWatcher | undefined {
    const watcher = this.#byRootId.size === 0 ? undefined : this.#byRootId.get(root.id);
    if (watcher !== undefined) (this.#notified ??= new Set()).add(watcher);
    return watcher;
  }

  forgetNotified(): void {
    this.#notified = null;
  }

  /** Detaches the watchers whose changes have been rolled back. They send their trees again. */
  dropNotified(): void {
    for (const watcher of this.#notified ?? []) this.#drop(watcher);
    this.#notified = null;
  }

  /** A tree has one watcher at most. An empty tree, whose `rootId` is 0, needs none. */
  add(watcher: TreeWatcher, rootId: number): void {
    this.remove(watcher);
    watcher.rootId = rootId;
    if (rootId === 0) return;
    const former = this.#byRootId.get(rootId);
    if (former !== undefined) this.#drop(former);
    this.#byRootId.set(rootId, watcher);
  }

  remove(watcher: TreeWatcher): void {
    this.#byRootId.delete(watcher.rootId);
    watcher.rootId = -1;
    this.#notified?.delete(watcher);
  }

  /** Detaches all watchers, because page numbers restart after the store is cleared. */
  clear(): void {
    for (const watcher of this.#byRootId.values()) this.#drop(watcher);
  }

  #drop(watcher: TreeWatcher): void {
    this.remove(watcher);
    watcher.lost();
  }

  /** Changes a tree's root page and updates its watcher. */
  setRootId(root: TreeRoot, id: number): void {
    const watcher = this.of(root);
    if (watcher !== undefined) {
      this.add(watcher, id);
      this.#notified!.add(watcher);
    }
    root.id = id;
  }
}

/** No key's value has this type. */
export const PAGE_TYPE_BYTE = 0x0f;

export const BOOKS = 0;
/** The lists of keys that each database has (database-trees.ts). Their roots are in the pages with the highest numbers. */
export const KeyList = { Calendar: 0, Blessed: 1 } as const;
export type KeyList = (typeof KeyList)[keyof typeof KeyList];
const LAST_PAGE: number = 2 ** 48 - 1;

export function reservedPage(list: KeyList, database: number): number {
  return LAST_PAGE - list * PARTITIONS - database;
}

export function isReservedPage(id: number): boolean {
  return id >= reservedPage(KeyList.Blessed, PARTITIONS - 1);
}

/** The size of a deleted tree's record in the metadata page. */
export const BURIED_BYTES: number = PAGE_ID_BYTES + 1;

const NOTED_COUNTS_MAX = 64;

/** A leaf, the inner pages above it by height from 1, and the direction in which its tree seems to be walked. */
export interface WalkPosition {
  readonly leafId: number;
  readonly ids: readonly number[];
  readonly height: number;
  readonly isBackward: boolean;
}

export class Pages {
  readonly live: LiveEntries;
  readonly growth: PageGrowth;
  readonly watchers: TreeWatchers = new TreeWatchers();
  readonly #key: Buffer = Buffer.alloc(PAGE_ID_BYTES);
  /** Increases whenever a page is created or deleted, which accompanies every change to the child offsets of inner pages. */
  changes = 0;
  /** The sum of the initial lengths of all pages created in this process. */
  madeBytes = 0;
  /** Stores the result of prefetch reads, so that the compiler cannot eliminate them. */
  fetched = 0;
  /** The page, offset and change of each count that `addToCount` has noted in the open request. */
  readonly #noted = new Float64Array(3 * NOTED_COUNTS_MAX);
  #notedCount = 0;
  /** If set, `checkTree` adds the number of each page that it visits. */
  checked: number[] | null = null;
  /** Recognizes the pages that a restore has moved to segments to save memory (`RestoreOptions.isShort`). */
  isSpooled: ((stub: Stub) => boolean) | null = null;
  /** The cold leaf that was entered last. Only the read-ahead hint depends on it. */
  lastColdLeaf: WalkPosition | null = null;
  /** Avoids reading the metadata page before each command. */
  #mayHaveBuried = true;

  /** Without `stubs`, no page may be cold. */
  constructor(options: ArenaOptions, stubs?: StubOwner) {
    this.live = new LiveEntries({ hash: hashPageId }, options, stubs);
    this.growth = new PageGrowth(this.live, (ref) => this.idOf(ref) === BOOKS);
  }

  get count(): number {
    return this.live.store.index.size;
  }

  /** Returns the page's entry, which is valid until a page is created, freed or enlarged. */
  find(id: number): EntryRef {
    const ref = this.lookup(id);
    assertInvariant(ref !== 0, "a page is missing");
    return ref;
  }

  /** The page's entry, or 0. */
  lookup(id: number): EntryRef {
    const low = id | 0;
    const high = id < 2 ** 32 ? 0 : Math.floor(id / 2 ** 32);
    const { entries, index } = this.live.store;
    const known = index.recentOfNumber(low);
    if (known !== 0 && entries.keyIsNumber(known, low, high)) return known;
    return index.findNumber(hashOf(low, high), low, high);
  }

  /** Whether the page was cold in the snapshot already. Validation does not read such a page. */
  wasCold(ref: EntryRef): boolean {
    const { wide } = this.live.store.entries;
    return wide.isCold(ref) && this.isSpooled?.(wide.stubOf(ref)) !== true;
  }

  /** `find` for a page that is about to be searched, and is probably not in the CPU cache. */
  fetch(id: number): EntryRef {
    const { entries, index } = this.live.store;
    // `find` waits for the page's header, so the other cache lines are requested first.
    this.fetched = entries.arena.fetch(index.recentOfNumber(id | 0) || this.find(id)) & 0xff;
    return this.find(id);
  }

  /** Creates a page of `length` uninitialized bytes and returns its number. */
  make(length: number): number {
    const id = this.#nextId(length);
    this.#insert(id, length);
    return id;
  }

  /**
   * Gives a page whose bytes are in an external Buffer a new number, which is returned. Creates a page of `length`
   * uninitialized bytes under the old number.
   */
  displace(id: number, length: number): number {
    const moved = this.#nextId(length);
    const ref = this.find(id);
    writePageId(this.#key, 0, moved);
    this.live.rekeyWide(ref, this.#key);
    this.#insert(id, length);
    return moved;
  }

  /** Allocates a page number, and accounts for a new page of this length. */
  #nextId(length: number): number {
    this.madeBytes += length;
    this.changes += 1;
    const books = this.#openBooks();
    const { entries } = this.live.store;
    const at = entries.valueStart(books);
    const id = readPageId(entries.valueBuffer(books), at);
    writePageId(entries.valueBuffer(books), at, id + 1);
    return id;
  }

  /** Opens or creates a page with a reserved number, which `make` never allocates, and prepares it for writing. */
  openKnown(id: number, length: number): EntryRef {
    const there = this.lookup(id);
    return there === 0 ? this.#insert(id, length) : this.live.resizeValue(there, length);
  }

  free(id: number): void {
    this.changes += 1;
    writePageId(this.#key, 0, id);
    const lived = this.live.remove(this.#key, 0, PAGE_ID_BYTES, 0);
    assertInvariant(lived, "a page is freed twice");
  }

  /** Deletes a tree. A single page is freed immediately. A larger tree is queued for `digest`, so that the deletion does not block. */
  bury(id: number, height: number): void {
    if (height === 0) {
      this.free(id);
      return;
    }
    if (this.growth.isOn) this.growth.subtract(this.subtreeBytes(id, height, exactBytes));
    this.changes += 1;
    const length = this.live.store.entries.valueLength(this.#openBooks());
    const books = this.live.splice(this.find(BOOKS), length, 0, BURIED_BYTES);
    const { entries } = this.live.store;
    const at = entries.valueStart(books) + length;
    writePageId(entries.valueBuffer(books), at, id);
    entries.valueBuffer(books)[at + PAGE_ID_BYTES] = height;
    this.#mayHaveBuried = true;
  }

  /** Whether deleted trees are waiting to be freed. */
  get hasBuried(): boolean {
    if (!this.#mayHaveBuried) return false;
    const books = this.lookup(BOOKS);
    this.#mayHaveBuried = books !== 0 && this.live.store.entries.valueLength(books) > PAGE_ID_BYTES;
    return this.#mayHaveBuried;
  }

  /** A running snapshot keeps the old store. */
  clear(): void {
    this.changes += 1;
    this.live.clear();
    this.watchers.clear();
    this.#mayHaveBuried = true;
  }

  /**
   * Adds `change` to the count of the child at `offset` in the inner page `ref`, whose number is `id`. That is all that most writes do
   * to an inner page, so a request notes its first such changes instead of having the journal copy those pages.
   */
  addToCount(ref: EntryRef, id: number, offset: number, change: number): void {
    const { store, epochs } = this.live;
    const { entries } = store;
    const { journal } = epochs;
    if (journal === null || this.#notedCount === NOTED_COUNTS_MAX || entries.isWide(ref))
      this.live.prepareWrite(ref);
    else if (!journal.hasPage(store, ref)) {
      if (epochs.isRunning) epochs.saveForSnapshot(store, ref, this.live.hashOf(ref));
      const at = 3 * this.#notedCount++;
      this.#noted[at] = id;
      this.#noted[at + 1] = offset;
      this.#noted[at + 2] = change;
    }
    addToInnerCount(entries.valueBuffer(ref), entries.valueStart(ref) + offset, change);
  }

  /** A request that can be rolled back begins. */
  begin(): void {
    this.#notedCount = 0;
    this.watchers.forgetNotified();
  }

  /** The journal has restored the pages that it had copied. Any noted change of such a page is older than its copy. */
  rolledBack(): void {
    const { entries } = this.live.store;
    for (let at = 0; at < 3 * this.#notedCount; at += 3) {
      const ref = this.find(this.#noted[at]);
      const child = entries.valueStart(ref) + this.#noted[at + 1];
      addToInnerCount(entries.valueBuffer(ref), child, -this.#noted[at + 2]);
    }
    this.changes += 1;
    this.#mayHaveBuried = true;
    this.watchers.dropNotified();
  }

  /** Frees all other pages, including the calendar and the deleted trees, and writes a new metadata page. */
  keepOnly(ids: ReadonlySet<number>): void {
    const { entries, index } = this.live.store;
    const old = this.lookup(BOOKS);
    const hasNumber = old !== 0 && entries.valueLength(old) >= PAGE_ID_BYTES;
    // The next number must not fall, because vector sets are identified by former page numbers.
    let nextId = hasNumber ? readPageId(entries.valueBuffer(old), entries.valueStart(old)) : 1;
    for (const id of ids) if (!isReservedPage(id)) nextId = Math.max(nextId, id + 1);
    const others: EntryRef[] = [];
    index.forEach((ref) => {
      if (!ids.has(this.idOf(ref))) others.push(ref);
    });
    for (const ref of others) this.live.removeEntry(ref);
    this.changes += 1;
    const books = this.#openBooks();
    writePageId(entries.valueBuffer(books), entries.valueStart(books), nextId);
  }

  /** Frees about `pagesMax` pages of deleted trees. It runs in apply, so all replicas free the same pages. */
  digest(pagesMax: number): void {
    let left = pagesMax;
    this.growth.without(() => {
      while (left > 0 && this.hasBuried) left -= this.#digestOne();
    });
  }

  /**
   * Frees the most recently queued page, and frees or queues its children. Inside a request that can be rolled back, it stops at a
   * page that is older than the request, because the journal would have to copy that whole tree.
   */
  #digestOne(): number {
    const { entries } = this.live.store;
    const books = this.find(BOOKS);
    const last = entries.valueLength(books) - BURIED_BYTES;
    const at = entries.valueStart(books) + last;
    const id = readPageId(entries.valueBuffer(books), at);
    const height = entries.valueBuffer(books)[at + PAGE_ID_BYTES];
    const { store, epochs } = this.live;
    if (epochs.journal?.isNew(store, this.find(id)) === false) return Infinity;
    this.live.splice(books, last, BURIED_BYTES, 0);
    const children = this.childrenOf(id);
    this.free(id);
    for (const child of children) {
      this.bury(child, height - 1);
    }
    return 1 + (height === 1 ? children.length : 0);
  }

  /** The memory of a page and of all pages below it. */
  subtreeBytes(id: number, height: number, measure: EntryMeasure): number {
    let bytes = measure.bytesOf(this.live.store, this.find(id));
    if (height > 0)
      for (const child of this.childrenOf(id))
        bytes += this.subtreeBytes(child, height - 1, measure);
    return bytes;
  }

  childrenOf(id: number): number[] {
    const { entries } = this.live.store;
    const ref = this.find(id);
    const buffer = entries.valueBuffer(ref);
    const start = entries.valueStart(ref);
    const end = start + entries.valueLength(ref);
    const children: number[] = [];
    for (let at = start; at < end; at = innerEnd(buffer, at)) {
      children.push(innerPageId(buffer, at));
    }
    return children;
  }

  idOf(ref: EntryRef): number {
    const { entries } = this.live.store;
    return readPageId(entries.keyBuffer(ref), entries.keyStart(ref));
  }

  /** Returns the metadata page, prepared for a write in place. */
  #openBooks(): EntryRef {
    const there = this.lookup(BOOKS);
    if (there !== 0) {
      this.live.prepareWrite(there);
      return there;
    }
    const made = this.#insert(BOOKS, PAGE_ID_BYTES);
    const { entries } = this.live.store;
    writePageId(entries.valueBuffer(made), entries.valueStart(made), BOOKS + 1);
    return made;
  }

  #insert(id: number, length: number): EntryRef {
    writePageId(this.#key, 0, id);
    const made = this.live.make(PAGE_TYPE_BYTE, this.#key, 0, PAGE_ID_BYTES, length, 0, 0);
    this.live.putInPlace(hashPageId(this.#key, 0), 0, made);
    return made;
  }
}

/** Clients cannot choose page numbers, so an unkeyed hash is sufficient. */
function hashPageId(buffer: Uint8Array, at: number): number {
  const low = buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24);
  return hashOf(low, buffer[at + 4] | (buffer[at + 5] << 8));
}

/** Hashes a page number given as its low 32 and high 16 bits. */
function hashOf(low: number, high: number): number {
  let mixed = low ^ Math.imul(high, 0x9e3779b1);
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 1;
}
