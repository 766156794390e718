/**
 * Ordered maps outside the keyspace, for indexes that a node derives from it. They use the B+ trees of large collections, so millions
 * of entries are invisible to the garbage collector, and the number of keys in a range is known without visiting them.
 */
import { PageTree } from "./pages/page-tree.ts";
import { Pages } from "./pages/pages.ts";
import { TreeRoot, type TreeShape } from "./pages/tree-root.ts";
import type { TreeElement } from "./pages/tree-walk.ts";

export type MapEntry = TreeElement;

const KEY_BUFFER = Buffer.alloc(1024);
/** The number of pages (tree nodes) of removed subtrees that each removal frees. */
const DIGESTED_PAGES = 8;

/**
 * Small maps share the page store of another `OrderedMaps`, the host. Above this size they move to their own store,
 * whose fixed overhead is about as large.
 */
const HOSTED_BYTES_MAX = 512 * 1024;

/** A group of maps that share one page store. */
export class OrderedMaps {
  #pages: Pages;
  /** The bytes that the maps take in the host's memory, or null if they have their own. */
  #hostedBytes: number | null;
  readonly #maps: OrderedMap[] = [];

  /** With a `host`, the maps use its memory while they are small, and must be closed. */
  constructor(host?: OrderedMaps) {
    this.#pages = host === undefined ? new Pages({}) : host.#pages;
    this.#hostedBytes = host === undefined ? null : 0;
  }

  /** Falls with every removal, like `Keyspace.dataBytes`. */
  get dataBytes(): number {
    return this.#hostedBytes ?? this.#pages.live.store.dataBytes;
  }

  newMap(shape: TreeShape): OrderedMap {
    const map = new OrderedMap(this.#pages, shape, (bytes) => this.#grown(bytes));
    this.#maps.push(map);
    return map;
  }

  /** Frees what the maps have in the host's memory. They must not be used afterwards. */
  close(): void {
    if (this.#hostedBytes === null) return;
    for (const map of this.#maps.splice(0)) map.free();
    this.#hostedBytes = 0;
  }

  #grown(bytes: number): void {
    if (this.#hostedBytes === null || (this.#hostedBytes += bytes) <= HOSTED_BYTES_MAX) return;
    this.#hostedBytes = null;
    this.#pages = new Pages({});
    for (const map of this.#maps) map.moveTo(this.#pages);
  }
}

/** Keys are byte strings. An entry that is returned is valid until the next call on any map in the same memory. */
export class OrderedMap {
  #pages: Pages;
  #tree: PageTree;
  #root = new TreeRoot();
  readonly #grown: (bytes: number) => void;

  constructor(pages: Pages, shape: TreeShape, grown: (bytes: number) => void) {
    this.#pages = pages;
    this.#tree = new PageTree(pages, shape);
    this.#grown = grown;
  }

  get size(): number {
    return this.#root.count;
  }

  get(key: string): MapEntry | null {
    return this.#tree.find(this.#root, bytesOf(key), 0, key.length) ? this.#tree.at : null;
  }

  /** A map of the shape "key" has no values. */
  set(key: string, value: Uint8Array | null = null): void {
    const range = value === null ? null : { buffer: value, start: 0, end: value.length };
    const { store } = this.#pages.live;
    const before = store.dataBytes;
    this.#tree.put(this.#root, { buffer: bytesOf(key), start: 0, end: key.length }, range);
    this.#grown(store.dataBytes - before);
  }

  delete(key: string): boolean {
    const { store } = this.#pages.live;
    const before = store.dataBytes;
    if (!this.#tree.delete(this.#root, bytesOf(key), 0, key.length)) return false;
    this.#pages.digest(DIGESTED_PAGES);
    this.#pages.live.makeRoom();
    this.#grown(store.dataBytes - before);
    return true;
  }

  /** Frees all pages of the map. Only `OrderedMaps` calls this. */
  free(): void {
    this.#tree.free(this.#root);
    this.#pages.digest(Infinity);
    this.#pages.live.makeRoom();
  }

  /** Moves the map to another page store. Only `OrderedMaps` calls this. */
  moveTo(pages: Pages): void {
    const tree = new PageTree(pages, this.#tree.shape);
    const root = new TreeRoot();
    for (let entry = this.at(0); entry !== null; entry = this.next()) {
      const { buffer, keyStart, keyEnd, valueStart, valueEnd } = entry;
      const value =
        tree.shape.element === "pair" ? { buffer, start: valueStart, end: valueEnd } : null;
      tree.put(root, { buffer, start: keyStart, end: keyEnd }, value);
    }
    this.free();
    [this.#pages, this.#tree, this.#root] = [pages, tree, root];
  }

  /** The number of smaller keys. */
  rank(key: string): number {
    this.get(key);
    return this.#tree.at.rank;
  }

  /** Returns the entry at a rank, or null if the rank is past the end. */
  at(rank: number): MapEntry | null {
    if (rank >= this.size) return null;
    this.#tree.seek(this.#root, rank);
    return this.#tree.at;
  }

  /** Returns the successor of the entry that was returned last. */
  next(): MapEntry | null {
    return this.#tree.next(this.#root) ? this.#tree.at : null;
  }
}

function bytesOf(key: string): Buffer {
  if (key.length > KEY_BUFFER.length) return Buffer.from(key, "latin1");
  for (let at = 0; at < key.length; at++) KEY_BUFFER[at] = key.charCodeAt(at);
  return KEY_BUFFER;
}
