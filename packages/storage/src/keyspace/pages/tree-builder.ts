/** Bulk-loads a keyed tree from sorted elements. Each page is written once, without searches. */
import type { ByteRange } from "../entries/ports.ts";
import { innerBytes, writeInner, type InnerChild } from "./inner-page.ts";
import { separatorBetween } from "./leaf-cut.ts";
import type { Pages } from "./pages.ts";
import { stringBytes, writeString } from "./prefixed.ts";
import { TreeRoot, INNER_BYTES_MAX, type TreeShape } from "./tree-root.ts";

/** Leaves free space, because a full page would be split by its first insertion. */
const FILLED_PART = 0.75;

export class TreeBuilder {
  readonly #pages: Pages;
  readonly #leafBytes: number;
  readonly #leaves: InnerChild[] = [];
  /** The leaf being filled: its bytes, the offset of its last element, and its separator. */
  #leaf: Buffer;
  #length = 0;
  #last = 0;
  #count = 0;
  #separator: Buffer = Buffer.alloc(0);

  constructor(pages: Pages, shape: TreeShape) {
    this.#pages = pages;
    this.#leafBytes = shape.leafBytesMax * FILLED_PART;
    this.#leaf = Buffer.allocUnsafe(shape.leafBytesMax);
  }

  /** Keys must be added in ascending order. `value` is null in trees without values. */
  add(key: ByteRange, value: ByteRange | null): void {
    const at = this.#length;
    const end = at + stringBytes(key) + (value === null ? 0 : stringBytes(value));
    if (end > this.#leaf.length) this.#leaf = Buffer.concat([this.#leaf], end);
    const behindKey = writeString(this.#leaf, at, key);
    if (value !== null) writeString(this.#leaf, behindKey, value);
    if (end > this.#leafBytes && this.#count > 0) this.#cutBefore(at, end);
    else {
      this.#last = at;
      this.#length = end;
    }
    this.#count += 1;
  }

  /** Requires at least one element. */
  end(): TreeRoot {
    this.#writeLeaf();
    const root = new TreeRoot();
    let children = this.#leaves;
    while (children.length > 1) {
      children = this.#parentsOf(children);
      root.height += 1;
    }
    root.id = children[0].id;
    root.count = children[0].count;
    return root;
  }

  /** The element from `at` to `end` begins the next leaf. */
  #cutBefore(at: number, end: number): void {
    const leaf = this.#leaf;
    this.#writeLeaf();
    this.#separator = separatorBetween(leaf, this.#last, at);
    leaf.copyWithin(0, at, end);
    this.#last = 0;
    this.#length = end - at;
    this.#count = 0;
  }

  #writeLeaf(): void {
    const { entries } = this.#pages.live.store;
    const id = this.#pages.make(this.#length);
    entries.writeValue(this.#pages.find(id), this.#leaf, 0, this.#length);
    this.#leaves.push({ id, count: this.#count, separator: this.#separator });
  }

  #parentsOf(children: readonly InnerChild[]): InnerChild[] {
    const parents: InnerChild[] = [];
    let first = 0;
    let bytes = 0;
    for (const [place, { separator }] of children.entries()) {
      const added = innerBytes(separator.length);
      // A page gets at least two children however long their separators are, so each level is smaller than the one below.
      if (place - first >= 2 && bytes + added > INNER_BYTES_MAX * FILLED_PART) {
        parents.push(this.#writeInner(children.slice(first, place), bytes));
        first = place;
        bytes = 0;
      }
      bytes += added;
    }
    parents.push(this.#writeInner(children.slice(first), bytes));
    return parents;
  }

  #writeInner(children: readonly InnerChild[], bytes: number): InnerChild {
    const { entries } = this.#pages.live.store;
    const id = this.#pages.make(bytes);
    const page = this.#pages.find(id);
    let at = entries.valueStart(page);
    let count = 0;
    for (const child of children) {
      writeInner(entries.valueBuffer(page), at, child);
      at += innerBytes(child.separator.length);
      count += child.count;
    }
    return { id, count, separator: children[0].separator };
  }
}
