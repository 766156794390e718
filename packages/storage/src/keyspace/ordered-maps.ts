/**
 * Ordered maps outside the keyspace, for indexes that a node derives from it. They use the B+ trees of large collections, so millions
 * of entries are invisible to the garbage collector, and the number of keys in a range is known without visiting them.
 */
import { PageTree } from "./pages/page-tree.ts";
import { Pages } from "./pages/pages.ts";
import { TreeRoot } from "./pages/tree-root.ts";
import type { TreeShape } from "./pages/tree-shape.ts";
import type { TreeElement } from "./pages/tree-walk.ts";

export type MapEntry = TreeElement;

const KEY_BUFFER = Buffer.alloc(1024);
/** The number of pages of removed subtrees that each removal frees. */
const DIGESTED_PAGES = 8;

/** The memory that several maps share. */
export class OrderedMaps {
  readonly #pages = new Pages({});

  /** Falls with every removal, like `KeyspaceApi.dataBytes`. */
  get dataBytes(): number {
    return this.#pages.live.store.dataBytes;
  }

  newMap(shape: TreeShape): OrderedMap {
    return new OrderedMap(this.#pages, shape);
  }
}

/** Keys are byte strings. An entry that is returned is valid until the next call on any map in the same memory. */
export class OrderedMap {
  readonly #pages: Pages;
  readonly #tree: PageTree;
  readonly #root = new TreeRoot();

  constructor(pages: Pages, shape: TreeShape) {
    this.#pages = pages;
    this.#tree = new PageTree(pages, shape);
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
    this.#tree.put(this.#root, { buffer: bytesOf(key), start: 0, end: key.length }, range);
  }

  delete(key: string): boolean {
    if (!this.#tree.delete(this.#root, bytesOf(key), 0, key.length)) return false;
    this.#pages.digest(DIGESTED_PAGES);
    this.#pages.live.makeRoom();
    return true;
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
