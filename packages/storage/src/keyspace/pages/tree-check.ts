/** Validates every page and element of a tree. Used after a restore and in tests. */
import { KeyspaceError } from "../entries/errors.ts";
import { compareBytes } from "./byte-order.ts";
import { innerCount, innerEnd, innerPageId, INNER_HEAD_BYTES } from "./inner-page.ts";
import type { Pages } from "./pages.ts";
import { countStrings, endAt, lengthAt, startAt } from "./prefixed.ts";
import type { TreeRoot } from "./tree-root.ts";
import type { TreeShape } from "./tree-shape.ts";

/** More levels than any tree of 2^48 elements has. */
const HEIGHT_MAX = 48;
const NO_BYTES = Buffer.alloc(0);

/** Throws TREE_BROKEN, or returns the number of its pages. */
export function checkTree(pages: Pages, shape: TreeShape, root: TreeRoot): number {
  return new TreeCheck(pages, shape).run(root);
}

class TreeCheck {
  readonly #pages: Pages;
  readonly #shape: TreeShape;
  /** The previous key, for checking the order. */
  #before: Buffer = NO_BYTES;
  #hasBefore = false;
  #pageCount = 0;

  constructor(pages: Pages, shape: TreeShape) {
    this.#pages = pages;
    this.#shape = shape;
  }

  run(root: TreeRoot): number {
    if (root.count === 0 || root.id === 0) {
      demand(root.count === 0 && root.id === 0, "an empty tree has pages");
      return 0;
    }
    demand(root.height <= HEIGHT_MAX, "a tree is too high");
    demand(this.#page(root.id, root.height, root.count) === root.count, "a tree counts wrongly");
    return this.#pageCount;
  }

  /** Returns the number of elements in the subtree. A cold leaf is not read, so it has the `claimed` number. */
  #page(id: number, height: number, claimed: number): number {
    const ref = this.#pages.lookup(id);
    demand(ref !== 0 && id !== 0, "a page is missing");
    this.#pages.checked?.push(id);
    this.#pageCount += 1;
    demand(this.#pageCount <= this.#pages.count, "a page is there twice");
    const { entries } = this.#pages.live.store;
    if (entries.wide.isCold(ref)) {
      demand(height === 0 && this.#shape.mayBeCold === true, "a page cannot be cold");
      demand(claimed > 0 && claimed <= entries.valueLength(ref), "a cold leaf is counted wrongly");
      return claimed;
    }
    const buffer = entries.valueBuffer(ref);
    const start = entries.valueStart(ref);
    const end = start + entries.valueLength(ref);
    demand(end > start, "a page is empty");
    return height === 0 ? this.#leaf(buffer, start, end) : this.#inner(buffer, start, end, height);
  }

  #inner(buffer: Buffer, start: number, end: number, height: number): number {
    let total = 0;
    let at = start;
    while (at < end) {
      const prefix = at + INNER_HEAD_BYTES;
      demand(prefix < end && innerEnd(buffer, at) <= end, "an inner page is cut");
      if (this.#shape.element === "value") {
        demand(buffer[prefix] === 0, "a list has separators");
      } else if (at > start) {
        const from = startAt(buffer, prefix);
        this.#expectBehind(buffer, from, from + lengthAt(buffer, prefix), "a separator");
      }
      const count = this.#page(innerPageId(buffer, at), height - 1, innerCount(buffer, at));
      demand(count === innerCount(buffer, at), "an inner page counts wrongly");
      total += count;
      at = innerEnd(buffer, at);
    }
    return total;
  }

  #leaf(buffer: Buffer, start: number, end: number): number {
    const strings = countStrings(buffer, start, end, this.#shape.element === "value");
    const each = this.#shape.element === "pair" ? 2 : 1;
    demand(strings > 0 && strings % each === 0, "a leaf is cut");
    if (this.#shape.element === "value") return strings;
    const { keyBytesMin = 0, valueBytes } = this.#shape;
    let at = start;
    while (at < end) {
      const from = startAt(buffer, at);
      const to = from + lengthAt(buffer, at);
      demand(to - from >= keyBytesMin, "a key is cut");
      if (each === 2 && valueBytes !== undefined) {
        demand(lengthAt(buffer, to) === valueBytes, "a value has another length");
      }
      this.#expectBehind(buffer, from, to, "a key");
      this.#before = Buffer.from(buffer.subarray(from, to));
      this.#hasBefore = true;
      at = each === 2 ? endAt(buffer, to) : to;
    }
    return strings / each;
  }

  #expectBehind(buffer: Buffer, start: number, end: number, what: string): void {
    const before = this.#before;
    demand(
      !this.#hasBefore || compareBytes(before, 0, before.length, buffer, start, end) < 0,
      `${what} is out of order`,
    );
  }
}

function demand(condition: boolean, reason: string): asserts condition {
  if (!condition) throw new KeyspaceError("TREE_BROKEN", `the pages of a collection: ${reason}`);
}
