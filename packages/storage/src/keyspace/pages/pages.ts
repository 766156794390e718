/**
 * Pages: what a large collection is made of. They are entries like those of keys, in a store of their own, found by number;
 * so snapshots, accounting and the state hash hold for them as for any key.
 *
 * Page 0 keeps the next free number, and the trees that were let go and are not taken apart yet (see `bury`):
 *
 *   | next number 48 bits | ( page 48 bits | height ) ... |
 */
import type { ArenaOptions } from "../entries/arena.ts";
import { SHELVES } from "../entries/entry-layout.ts";
import { assertInvariant } from "../entries/errors.ts";
import type { Hasher } from "../entries/hash.ts";
import { LiveEntries } from "../entries/live-entries.ts";
import type { EntryRef } from "../entries/ports.ts";
import { innerEnd, innerPageId } from "./inner-page.ts";
import { PAGE_ID_BYTES, readPageId, TWO_32, writePageId } from "./page-id.ts";
import { TreeWatchers } from "./tree-watcher.ts";

/** No value of a key has this type. */
export const PAGE_TYPE_BYTE = 0x0f;

export const BOOKS = 0;
/** The page that says where the tree of all deadlines of a database begins: see values/field-calendar.ts. */
const FIRST_CALENDAR_PAGE: number = 2 ** 48 - 1;

export function calendarPage(database: number): number {
  return FIRST_CALENDAR_PAGE - database;
}

export function isCalendarPage(id: number): boolean {
  return id > FIRST_CALENDAR_PAGE - SHELVES;
}

/** Of a tree in the books. */
export const BURIED_BYTES: number = PAGE_ID_BYTES + 1;

export class Pages {
  readonly live: LiveEntries;
  readonly watchers: TreeWatchers = new TreeWatchers();
  readonly #key: Buffer = Buffer.alloc(PAGE_ID_BYTES);
  /** Another number after every change of where children lie in inner pages: each comes with a page that is made or let go. */
  changes = 0;
  /** Of all pages that were made in this process, as long as they began. */
  madeBytes = 0;
  /** Says nothing, but bytes whose sum nobody could ask for would not be read. */
  fetched = 0;
  /** Spares the look into the books before each command. */
  #mayHaveBuried = true;

  constructor(options: ArenaOptions) {
    this.live = new LiveEntries(new PageHasher(), options);
  }

  get count(): number {
    return this.live.store.index.size;
  }

  /** The page's entry. Valid until a page is made, freed or becomes longer. */
  find(id: number): EntryRef {
    const ref = this.lookup(id);
    assertInvariant(ref !== 0, "a page is missing");
    return ref;
  }

  /** The page's entry, or 0. */
  lookup(id: number): EntryRef {
    const low = id | 0;
    const high = id < TWO_32 ? 0 : Math.floor(id / TWO_32);
    const { entries, index } = this.live.store;
    const known = index.recentOfNumber(low);
    if (known !== 0 && entries.keyIsNumber(known, low, high)) return known;
    return index.findNumber(hashOf(low, high), low, high);
  }

  /**
   * Has the processor fetch a page that is about to be searched, and its slot in the index, which is needed when it grows or shrinks.
   * Nothing depends on it.
   */
  fetch(id: number): void {
    const { entries, index } = this.live.store;
    const slot = index.hashAtHome(hashOf(id | 0, 0));
    const ref = index.recentOfNumber(id | 0) || this.find(id);
    this.fetched = (slot ^ entries.arena.fetch(ref)) & 0xff;
  }

  /** Makes a page of `length` undefined bytes and returns its number. */
  make(length: number): number {
    const id = this.#nextId(length);
    this.#insert(id, length);
    return id;
  }

  /** Gives a wide page a new number, which is returned, and makes a page of `length` undefined bytes under its old one. */
  displace(id: number, length: number): number {
    const moved = this.#nextId(length);
    const ref = this.find(id);
    writePageId(this.#key, 0, moved);
    this.live.rekeyWide(ref, this.#key);
    this.#insert(id, length);
    return moved;
  }

  /** Takes a number, and accounts for a new page of this length. */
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

  /** A page whose number is known to who needs it, and given to nobody by `make`: as it is, or made, ready to be written. */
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

  /**
   * Lets a tree go. A page alone is freed at once; what has more is taken apart in steps, so that no removal of a large
   * collection holds anybody up.
   */
  bury(id: number, height: number): void {
    if (height === 0) {
      this.free(id);
      return;
    }
    this.changes += 1;
    const length = this.live.store.entries.valueLength(this.#openBooks());
    const books = this.live.splice(this.find(BOOKS), length, 0, BURIED_BYTES);
    const { entries } = this.live.store;
    const at = entries.valueStart(books) + length;
    writePageId(entries.valueBuffer(books), at, id);
    entries.valueBuffer(books)[at + PAGE_ID_BYTES] = height;
    this.#mayHaveBuried = true;
  }

  /** Whether trees wait for being taken apart. */
  get hasBuried(): boolean {
    if (!this.#mayHaveBuried) return false;
    const books = this.lookup(BOOKS);
    this.#mayHaveBuried = books !== 0 && this.live.store.entries.valueLength(books) > PAGE_ID_BYTES;
    return this.#mayHaveBuried;
  }

  /** A running snapshot keeps what it needs. */
  clear(): void {
    this.changes += 1;
    this.live.clear();
    this.watchers.clear();
    this.#mayHaveBuried = true;
  }

  /** Frees about `pagesMax` pages of buried trees. Called in apply, so that all nodes do it alike. */
  digest(pagesMax: number): void {
    let left = pagesMax;
    while (left > 0 && this.hasBuried) {
      left -= this.#digestOne();
    }
  }

  /** Takes the newest buried page apart: its children are freed, or buried in its place. */
  #digestOne(): number {
    const { entries } = this.live.store;
    const books = this.find(BOOKS);
    const last = entries.valueLength(books) - BURIED_BYTES;
    const at = entries.valueStart(books) + last;
    const id = readPageId(entries.valueBuffer(books), at);
    const height = entries.valueBuffer(books)[at + PAGE_ID_BYTES];
    this.live.splice(books, last, BURIED_BYTES, 0);
    const children = this.childrenOf(id);
    this.free(id);
    for (const child of children) {
      this.bury(child, height - 1);
    }
    return 1 + (height === 1 ? children.length : 0);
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

  /** The books, ready to be written in place. */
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
    this.live.store.index.insert(hashPageId(this.#key, 0), made);
    return made;
  }
}

/** Numbers of pages are ours, not a client's: mixing their bits is enough. */
class PageHasher implements Hasher {
  hash(buffer: Uint8Array, start: number): number {
    return hashPageId(buffer, start);
  }
}

function hashPageId(buffer: Uint8Array, at: number): number {
  const low = buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24);
  return hashOf(low, buffer[at + 4] | (buffer[at + 5] << 8));
}

/** Of a number whose lower 32 bits and upper 16 bits are these. */
function hashOf(low: number, high: number): number {
  let mixed = low ^ Math.imul(high, 0x9e3779b1);
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 1;
}
