/** A bidirectional cursor over a tree. It is valid until the next change. */
import type { Pages } from "./pages.ts";
import { TreePath } from "./tree-path.ts";
import type { TreeRoot } from "./tree-root.ts";
import type { TreeShape } from "./tree-shape.ts";

export class TreeCursor {
  /** The current position, valid while `isAtElement`. */
  readonly at: TreePath;
  isAtElement = false;
  readonly #root: TreeRoot;
  /** Caches the offsets of the leaf's elements before the current one, for moving backwards. */
  #offsets: number[] = [];
  /** The rank of the leaf to which `#offsets` belongs. */
  #offsetsOf = -1;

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

  previous(): void {
    const { at } = this;
    if (at.place === 0) {
      this.toRank(at.rank - 1);
      return;
    }
    if (this.#offsetsOf !== at.leafRank || this.#offsets.length < at.place) {
      this.#readOffsets();
    }
    at.standAt(this.#offsets[at.place - 1], at.place - 1);
  }

  #readOffsets(): void {
    const { at } = this;
    this.#offsets = [];
    this.#offsetsOf = at.leafRank;
    const start = at.leafStart;
    let element = start;
    for (let place = 0; place < at.place; place += 1) {
      this.#offsets.push(element - start);
      element = at.behind(at.buffer, element);
    }
  }
}
