/** Operations that visit the pages of a whole tree: validation, measurement, copying and walks over its leaves. */
import { treeAssertion } from "../entries/errors.ts";
import { compareBytes } from "./byte-order.ts";
import { innerCount, innerEnd, innerPageId, INNER_HEAD_BYTES } from "./inner-page.ts";
import type { Pages, WalkPosition } from "./pages.ts";
import { countStrings, endAt, lengthAt, startAt } from "./prefixed.ts";
import { writePageId, type TreeRoot, type TreeShape } from "./tree-root.ts";
import type { EntryMeasure } from "../entries/store.ts";
import { TreePath } from "./tree-path.ts";

const demand = treeAssertion("the pages of a collection:");

/** More levels than any tree of 2^48 elements has. */
const HEIGHT_MAX = 48;
/**
 * Validates every page and element of a tree. Used after a restore and in tests. Throws TREE_BROKEN, or returns the number of its
 * pages.
 */
export function checkTree(pages: Pages, shape: TreeShape, root: TreeRoot): number {
  if (root.count === 0 || root.id === 0) {
    demand(root.count === 0 && root.id === 0, "an empty tree has pages");
    return 0;
  }
  const { entries } = pages.live.store;
  /** The previous key, for checking the order. */
  let before: Buffer | null = null;
  let pageCount = 0;
  demand(root.height <= HEIGHT_MAX, "a tree is too high");
  demand(checkPage(root.id, root.height, root.count) === root.count, "a tree counts wrongly");
  return pageCount;

  /** Returns the number of elements in the subtree. A cold leaf is not read, so it has the `claimed` number. */
  function checkPage(id: number, height: number, claimed: number): number {
    const stored = pages.lookup(id);
    demand(stored !== 0 && id !== 0, "a page is missing");
    pages.checked?.push(id);
    pageCount += 1;
    demand(pageCount <= pages.count, "a page is there twice");
    if (pages.wasCold(stored)) {
      demand(height === 0 && shape.mayBeCold === true, "a page cannot be cold");
      demand(
        claimed > 0 && claimed <= entries.valueLength(stored),
        "a cold leaf is counted wrongly",
      );
      return claimed;
    }
    // All other code expects inner pages in memory, and a restore cannot tell them from leaves when it spools them.
    const ref = height === 0 ? stored : pages.live.resident(stored);
    const buffer = entries.valueBuffer(ref);
    const start = entries.valueStart(ref);
    const end = start + entries.valueLength(ref);
    demand(end > start, "a page is empty");
    return height === 0 ? checkLeaf(buffer, start, end) : checkInner(buffer, start, end, height);
  }

  function checkInner(buffer: Buffer, start: number, end: number, height: number): number {
    let total = 0;
    let at = start;
    while (at < end) {
      const prefix = at + INNER_HEAD_BYTES;
      demand(prefix < end && innerEnd(buffer, at) <= end, "an inner page is cut");
      if (shape.element === "value") {
        demand(buffer[prefix] === 0, "a list has separators");
      } else if (at > start) {
        const from = startAt(buffer, prefix);
        expectBehind(buffer, from, from + lengthAt(buffer, prefix), "a separator");
      }
      const count = checkPage(innerPageId(buffer, at), height - 1, innerCount(buffer, at));
      demand(count === innerCount(buffer, at), "an inner page counts wrongly");
      total += count;
      at = innerEnd(buffer, at);
    }
    return total;
  }

  function checkLeaf(buffer: Buffer, start: number, end: number): number {
    const strings = countStrings(buffer, start, end, shape.element === "value");
    const each = shape.element === "pair" ? 2 : 1;
    demand(strings > 0 && strings % each === 0, "a leaf is cut");
    if (shape.element === "value") return strings;
    const { keyBytesMin = 0, valueBytes } = shape;
    let at = start;
    while (at < end) {
      const from = startAt(buffer, at);
      const to = from + lengthAt(buffer, at);
      demand(to - from >= keyBytesMin, "a key is cut");
      if (each === 2 && valueBytes !== undefined) {
        demand(lengthAt(buffer, to) === valueBytes, "a value has another length");
      }
      expectBehind(buffer, from, to, "a key");
      before = Buffer.from(buffer.subarray(from, to));
      at = each === 2 ? endAt(buffer, to) : to;
    }
    return strings / each;
  }

  function expectBehind(buffer: Buffer, start: number, end: number, what: string): void {
    demand(
      before === null || compareBytes(before, 0, before.length, buffer, start, end) < 0,
      `${what} is out of order`,
    );
  }
}

const SAMPLES = 10;

/** The memory that a tree takes, from all its pages or, for MEMORY USAGE, from a few paths to its leaves. */
export function treeBytes(
  pages: Pages,
  shape: TreeShape,
  root: TreeRoot,
  measure: EntryMeasure,
): number {
  if (root.count === 0) return 0;
  if (!measure.isSampled) return pages.subtreeBytes(root.id, root.height, measure);
  const pageBytes = (id: number): number => measure.bytesOf(pages.live.store, pages.find(id));
  const path = new TreePath(pages, shape);
  let bytesEach = 0;
  for (let sample = 0; sample < SAMPLES; sample += 1) {
    path.toUnreadLeaf(root, Math.floor(((sample + 0.5) / SAMPLES) * root.count));
    bytesEach += pageBytes(path.leafId) / path.leafCount;
    for (let height = 1; height <= root.height; height += 1) {
      const below = height === root.height ? root.count : path.counts[height + 1];
      bytesEach += pageBytes(path.ids[height]) / below;
    }
  }
  return Math.round((bytesEach / SAMPLES) * root.count);
}

/** Copies a page with all pages below it, and returns the number of the copy. */
export function copyPages(pages: Pages, id: number, height: number): number {
  const { entries } = pages.live.store;
  const length = entries.valueLength(pages.find(id));
  const copied = pages.make(length);
  const from = pages.find(id);
  const start = entries.valueStart(from);
  entries.writeValue(pages.find(copied), entries.valueBuffer(from), start, start + length);
  if (height > 0) {
    for (let offset = 0; offset < length;) {
      const page = pages.find(copied);
      const child = innerPageId(entries.valueBuffer(page), entries.valueStart(page) + offset);
      const childCopy = copyPages(pages, child, height - 1);
      const again = pages.find(copied);
      const buffer = entries.valueBuffer(again);
      const first = entries.valueStart(again);
      writePageId(buffer, first + offset, childCopy);
      offset = innerEnd(buffer, first + offset) - first;
    }
  }
  return copied;
}

/** `rank` is that of the leaf's first element, and `parentId` is 0 for a root. Returns false to end the walk. */
export type LeafVisitor = (id: number, rank: number, count: number, parentId: number) => boolean;

/**
 * Walks over the leaves of a tree without reading them, because they may be on disk. No page may change meanwhile. Visits the leaf
 * that holds `fromRank` and all later ones. Returns false if `visit` has ended the walk.
 */
export function walkLeaves(
  pages: Pages,
  root: TreeRoot,
  fromRank: number,
  visit: LeafVisitor,
): boolean {
  if (root.count <= Math.max(fromRank, 0)) return true;
  if (root.height === 0) return visit(root.id, 0, root.count, 0);
  const { entries } = pages.live.store;
  const below = (id: number, height: number, firstRank: number): boolean => {
    const ref = pages.find(id);
    const buffer = entries.valueBuffer(ref);
    const end = entries.valueStart(ref) + entries.valueLength(ref);
    let rank = firstRank;
    for (let at = entries.valueStart(ref); at < end; at = innerEnd(buffer, at)) {
      const child = innerPageId(buffer, at);
      const count = innerCount(buffer, at);
      const continues =
        rank + count <= fromRank ||
        (height === 1 ? visit(child, rank, count, id) : below(child, height - 1, rank));
      if (!continues) return false;
      rank += count;
    }
    return true;
  };
  return below(root.id, root.height, 0);
}

/**
 * Visits the leaves that follow a position in its direction, until `visit` returns false. A rollback may have removed
 * pages of the position's path, and the walk then ends there.
 */
export function walkOnward(
  pages: Pages,
  { leafId, ids, height, isBackward }: WalkPosition,
  visit: (id: number) => boolean,
): void {
  const childrenOf = (id: number): number[] =>
    isBackward ? pages.childrenOf(id).toReversed() : pages.childrenOf(id);
  const below = (id: number, level: number): boolean =>
    level === 0 ? visit(id) : childrenOf(id).every((child) => below(child, level - 1));
  for (let level = 1; level <= height && pages.lookup(ids[level]) !== 0; level += 1) {
    const children = childrenOf(ids[level]);
    const at = children.indexOf(level === 1 ? leafId : ids[level - 1]);
    if (at < 0 || !children.slice(at + 1).every((child) => below(child, level - 1))) return;
  }
}
