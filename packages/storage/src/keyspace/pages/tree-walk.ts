/** Iterates over the elements of a tree. */
import type { EntryRef } from "../entries/ports.ts";
import { compareBytes, headOf } from "./byte-order.ts";
import { innerCount, innerEnd, innerPageId } from "./inner-page.ts";
import type { Pages } from "./pages.ts";
import { endAt, lengthAt, SHORT_BYTES_MAX, startAt } from "./prefixed.ts";
import { TreePath } from "./tree-path.ts";
import type { TreeRoot, TreeShape } from "./tree-root.ts";

/** The location of an element. The value range is meaningless in trees without values. */
export interface TreeElement {
  readonly buffer: Buffer;
  readonly keyStart: number;
  readonly keyEnd: number;
  readonly valueStart: number;
  readonly valueEnd: number;
}

/** If one tree is this many times larger than another, elements are looked up in it instead of merging the two. */
export const WALKED_RATIO = 8;

/**
 * A fast forward-only iterator over a tree, for commands that return a whole collection. It is valid until the next change. Exposes
 * the current element through its own fields.
 */
export class TreeWalk implements TreeElement {
  buffer: Buffer = Buffer.alloc(0);
  keyStart = 0;
  keyEnd = 0;
  valueStart = 0;
  valueEnd = 0;

  readonly #pages: Pages;
  readonly #path: TreePath;
  readonly #isPair: boolean;
  readonly #root: TreeRoot;
  /** The offsets of the next element and of the leaf's end, and the rank of the next leaf. */
  #next = 0;
  #end = 0;
  #nextRank = 0;
  /** The leaf's parent page, with the offsets of its next child and of its end. */
  #children: Buffer = this.buffer;
  #nextChild = 0;
  #childrenEnd = 0;

  constructor(pages: Pages, shape: TreeShape, root: TreeRoot) {
    this.#pages = pages;
    this.#path = new TreePath(pages, shape);
    this.#isPair = shape.element === "pair";
    this.#root = root;
  }

  /** Resets the position to before the first element. */
  begin(): void {
    this.#next = 0;
    this.#end = 0;
    this.#nextRank = 0;
    this.#nextChild = 0;
    this.#childrenEnd = 0;
  }

  /** Advances to the next element. Returns false at the end. */
  next(): boolean {
    if (this.#next === this.#end && !this.#enterLeaf()) return false;
    const { buffer } = this;
    const at = this.#next;
    const mark = buffer[at];
    const keyStart = mark <= SHORT_BYTES_MAX ? at + 1 : startAt(buffer, at);
    const keyEnd = mark <= SHORT_BYTES_MAX ? keyStart + mark : endAt(buffer, at);
    this.keyStart = keyStart;
    this.keyEnd = keyEnd;
    if (this.#isPair) {
      this.valueStart = startAt(buffer, keyEnd);
      this.valueEnd = this.valueStart + lengthAt(buffer, keyEnd);
      this.#next = this.valueEnd;
    } else this.#next = keyEnd;
    return true;
  }

  /**
   * Advances past all elements up to and including a key, and returns whether that key exists. Keys must have at least four bytes and be
   * passed in ascending order, as when merging two trees. Of the element found, only `valueStart` is set.
   */
  nextIs(key: Buffer, start: number, end: number): boolean {
    const head = headOf(key, start, end);
    while (this.#next !== this.#end || this.#enterLeaf()) {
      const { buffer } = this;
      const leafEnd = this.#end;
      let at = this.#next;
      while (at < leafEnd) {
        const mark = buffer[at];
        const keyStart = mark <= SHORT_BYTES_MAX ? at + 1 : startAt(buffer, at);
        const keyEnd = mark <= SHORT_BYTES_MAX ? keyStart + mark : endAt(buffer, at);
        const there = headOf(buffer, keyStart, keyEnd);
        if (there >= head) {
          // The first four bytes decide nearly every comparison.
          const order = there > head ? 1 : compareBytes(buffer, keyStart, keyEnd, key, start, end);
          if (order >= 0) {
            this.#next = order === 0 ? this.#passValue(keyEnd) : at;
            return order === 0;
          }
        }
        at = this.#passValue(keyEnd);
      }
      this.#next = at;
    }
    return false;
  }

  /** Returns the end of the element whose key ends at `keyEnd`. */
  #passValue(keyEnd: number): number {
    if (!this.#isPair) return keyEnd;
    this.valueStart = startAt(this.buffer, keyEnd);
    return endAt(this.buffer, keyEnd);
  }

  /** Advances to the next leaf, which is then `buffer[leafStart, leafEnd)`. Returns false at the end. */
  nextLeaf(): boolean {
    this.#next = this.#end;
    return this.#enterLeaf();
  }

  /** The start of the leaf's unread part. */
  get leafStart(): number {
    return this.#next;
  }

  get leafEnd(): number {
    return this.#end;
  }

  #enterLeaf(): boolean {
    const { entries } = this.#pages.live.store;
    const at = this.#nextChild;
    let leaf: EntryRef =
      at < this.#childrenEnd ? this.#pages.find(innerPageId(this.#children, at)) : 0;
    // A cold leaf is reached through the path, which gives the read-ahead hint its position.
    if (leaf !== 0 && !entries.wide.isCold(leaf)) {
      this.#nextRank += innerCount(this.#children, at);
      this.#nextChild = innerEnd(this.#children, at);
    } else {
      if (this.#nextRank >= this.#root.count) return false;
      const path = this.#path;
      path.toLeaf(this.#root, this.#nextRank);
      this.#nextRank += path.leafCount;
      leaf = path.leafRef;
      if (this.#root.height > 0) this.#readChildren();
    }
    this.buffer = entries.valueBuffer(leaf);
    this.#next = entries.valueStart(leaf);
    this.#end = this.#next + entries.valueLength(leaf);
    return true;
  }

  /** Caches the leaf's parent page, so that the next leaves need no descent from the root. */
  #readChildren(): void {
    const { entries } = this.#pages.live.store;
    const page = this.#pages.find(this.#path.ids[1]);
    const start = entries.valueStart(page);
    this.#children = entries.valueBuffer(page);
    this.#nextChild = innerEnd(this.#children, start + this.#path.offsets[1]);
    this.#childrenEnd = start + entries.valueLength(page);
  }
}

/** A cursor that can be positioned by rank or key. It is valid until the next change. */
export class TreeCursor {
  /** The current position, valid while `isAtElement`. */
  readonly at: TreePath;
  isAtElement = false;
  readonly #root: TreeRoot;
  constructor(pages: Pages, shape: TreeShape, root: TreeRoot) {
    this.at = new TreePath(pages, shape);
    this.#root = root;
  }

  toRank(rank: number): void {
    this.isAtElement = rank >= 0 && rank < this.#root.count;
    if (this.isAtElement) {
      this.at.toRank(this.#root, rank);
    }
  }

  /** Moves to the first key at or after this one. */
  toKey(key: Uint8Array, start: number, end: number): void {
    this.isAtElement = this.#root.count > 0;
    if (!this.isAtElement) return;
    this.at.toKey(this.#root, key, start, end);
    if (this.at.place === this.at.leafCount) {
      this.toRank(this.at.rank);
    }
  }

  next(): void {
    if (!this.at.nextInLeaf()) {
      this.toRank(this.at.rank);
    }
  }
}
