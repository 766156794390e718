/**
 * A counted B+ tree of byte strings of any length. Inner pages store the number of elements in each subtree, so lookups by key and by rank
 * take O(log n), and a change to one element touches only a few pages.
 *
 * Key and value arguments must not point into this keyspace's memory.
 */
import { NO_BYTES, type ByteRange, type EntryRef } from "../entries/ports.ts";
import {
  addToInnerCount,
  innerBytes,
  innerCount,
  innerEnd,
  innerPageId,
  setInnerCount,
  writeInner,
  type InnerChild,
} from "./inner-page.ts";
import { writePageId, INNER_BYTES_MAX, type TreeRoot, type TreeShape } from "./tree-root.ts";
import type { Pages } from "./pages.ts";
import { prefixBytes, stringBytes, writePrefix, writeString } from "./prefixed.ts";
import {
  separatorBetween,
  addLeafBeside,
  growthAt,
  holdsOneLongElement,
  writeElement,
  leafCut,
  innerCut,
  type Growth,
} from "./leaf-cut.ts";
import { copyPages } from "./whole-tree.ts";
import { TreePath } from "./tree-path.ts";

/** A leaf below this fraction of its limit merges with a neighbour if together they fill at most `JOINED_PART`. */
const SPARSE_PART = 0.25;
const JOINED_PART = 0.75;

export class PageTree {
  readonly shape: TreeShape;
  /** The cursor, as positioned by the last `find` or `seek`. */
  readonly at: TreePath;
  protected readonly pages: Pages;
  constructor(pages: Pages, shape: TreeShape) {
    this.pages = pages;
    this.shape = shape;
    this.at = new TreePath(pages, shape);
  }

  /** Returns whether the key exists. If so, `at` points to it; otherwise `at.rank` is its insertion rank. */
  find(root: TreeRoot, key: Uint8Array, start: number, end: number): boolean {
    if (root.count === 0) {
      this.at.standNowhere();
      return false;
    }
    return this.at.toKey(root, key, start, end);
  }

  /** `find` in a tree that mostly grows at its end. */
  findNearEnd(root: TreeRoot, { buffer, start, end }: ByteRange): boolean {
    if (root.height === 0) return this.find(root, buffer, start, end);
    return this.at.toKeyNearEnd(root, buffer, start, end);
  }

  /** Moves `at` to the element with this rank, which must exist. */
  seek(root: TreeRoot, rank: number): void {
    this.at.toRank(root, rank);
  }

  /** Moves `at` to the first key at or after this one. Returns false if there is none. */
  seekKey(root: TreeRoot, { buffer, start, end }: ByteRange): boolean {
    if (root.count === 0) return false;
    const { at } = this;
    at.toKey(root, buffer, start, end);
    return at.place < at.leafCount || at.toNextLeaf(root);
  }

  /** Advances `at`. Returns false at the end of the tree. */
  next(root: TreeRoot): boolean {
    return this.at.nextInLeaf() || this.at.toNextLeaf(root);
  }

  /** Inserts or updates a key, and returns true if it is new. `value` is null in a "key" tree. */
  put(root: TreeRoot, key: ByteRange, value: ByteRange | null): boolean {
    if (!this.find(root, key.buffer, key.start, key.end)) {
      this.addKey(root, key, value);
      return true;
    }
    if (value !== null) {
      this.replace(root, value);
    }
    return false;
  }

  /** Replaces the value of the element at the cursor. */
  replace(root: TreeRoot, value: ByteRange): void {
    const { at, shape } = this;
    this.pages.watchers.of(root)?.splicing(root, at.rank, 1, 1);
    const { entries } = this.pages.live.store;
    const from = shape.element === "pair" ? at.keyEnd : entries.valueStart(at.leafRef) + at.offset;
    const offset = from - entries.valueStart(at.leafRef);
    const removed = at.valueEnd - from;
    const leaf = this.pages.live.splice(at.leafRef, offset, removed, stringBytes(value));
    writeString(entries.valueBuffer(leaf), entries.valueStart(leaf) + offset, value);
    if (at.leafCount > 1 && entries.valueLength(leaf) > shape.leafBytesMax) {
      this.splitLeaf(root, at.rank, "middle");
    }
  }

  /**
   * Replaces `removed` bytes at `offset` of the value at the cursor with `added`. It serves values in a "pair" tree that change
   * incrementally.
   */
  spliceValue(root: TreeRoot, offset: number, removed: number, added: ByteRange): void {
    const { at } = this;
    this.pages.watchers.of(root)?.splicing(root, at.rank, 1, 1);
    const { live } = this.pages;
    const { entries } = live.store;
    const start = entries.valueStart(at.leafRef);
    const prefix = at.keyEnd - start;
    const place = at.valueStart - start + offset;
    const addedBytes = added.end - added.start;
    const length = at.valueEnd - at.valueStart;
    const result = length - removed + addedBytes;
    let leaf = live.splice(at.leafRef, place, removed, addedBytes);
    entries.writeValue(leaf, added.buffer, added.start, added.end, place);
    if (prefixBytes(length) !== prefixBytes(result)) {
      leaf = live.splice(leaf, prefix, prefixBytes(length), prefixBytes(result));
    }
    writePrefix(entries.valueBuffer(leaf), entries.valueStart(leaf) + prefix, result);
    if (at.leafCount > 1 && entries.valueLength(leaf) > this.shape.leafBytesMax) {
      this.splitLeaf(root, at.rank, "middle");
    }
  }

  /** Returns whether the key existed. */
  delete(root: TreeRoot, key: Uint8Array, start: number, end: number): boolean {
    if (!this.find(root, key, start, end)) return false;
    this.removeFound(root);
    return true;
  }

  /** Removes the element at the cursor. */
  removeFound(root: TreeRoot): void {
    this.pages.watchers.of(root)?.splicing(root, this.at.rank, 1, 0);
    if (this.at.leafCount === 1) this.#removeWhole(root, 1);
    else this.#removeFromLeaf(root, 1);
  }

  /** Removes up to `count` elements, starting at `rank`. */
  remove(root: TreeRoot, rank: number, count: number): void {
    let left = Math.min(count, root.count - rank);
    if (left > 0) this.pages.watchers.of(root)?.splicing(root, rank, left, 0);
    while (left > 0) {
      this.at.toUnreadLeaf(root, rank);
      const whole = this.at.leafRank === rank ? this.#removeWhole(root, left) : 0;
      if (whole === 0) this.at.toRankInLeaf(root, rank);
      left -= whole === 0 ? this.#removeFromLeaf(root, left) : whole;
    }
  }

  /** Empties the tree. Its pages are freed incrementally (`Pages.bury`). */
  free(root: TreeRoot): void {
    if (root.count > 0) {
      this.pages.bury(root.id, root.height);
    }
    root.clear();
  }

  /** Points `root` to a deep copy of its pages. */
  copy(root: TreeRoot): void {
    if (root.count > 0) {
      root.id = copyPages(this.pages, root.id, root.height);
    }
  }

  /** Frees the `leaves` siblings after the leaf at this rank. The caller has given their elements to that leaf. */
  absorbLeaves(root: TreeRoot, rank: number, leaves: number): void {
    this.at.toUnreadLeaf(root, rank);
    this.#absorb(root, this.at.offsets[1], leaves);
  }

  /** Inserts a key at the position where the preceding `find` failed to find it. */
  addKey(root: TreeRoot, first: ByteRange, second: ByteRange | null): void {
    const added = stringBytes(first) + (second === null ? 0 : stringBytes(second));
    const { entries } = this.pages.live.store;
    if (root.count === 0) {
      root.id = this.pages.make(added);
      root.height = 0;
      root.count = 1;
      const leaf = this.pages.find(root.id);
      writeElement(entries.valueBuffer(leaf), entries.valueStart(leaf), first, second);
      return;
    }
    const { at } = this;
    this.pages.watchers.of(root)?.splicing(root, at.rank, 0, 1, first);
    if (holdsOneLongElement(this.pages, at, this.shape)) {
      const { rank } = at;
      this.addToCounts(root, 1, 1);
      const [left, right] = addLeafBeside(this.pages, at, first, second);
      this.addSibling(root, 1, left, right, growthAt(rank, root.count - 1));
      at.toRank(root, rank);
      return;
    }
    const leaf = this.pages.live.splice(at.leafRef, at.offset, 0, added);
    writeElement(entries.valueBuffer(leaf), entries.valueStart(leaf) + at.offset, first, second);
    this.addToCounts(root, 1, 1);
    if (entries.valueLength(leaf) > this.shape.leafBytesMax) {
      const { rank } = at;
      const growth = growthAt(rank, root.count - 1);
      at.leafHasGrown(leaf);
      if (this.#splitHere(root, growth)) this.splitLeaf(root, rank, growth);
    }
  }

  /** Adds `change` to the counts on the cursor's path, from `fromHeight` up. Those pages must not have changed since the lookup. */
  protected addToCounts(root: TreeRoot, fromHeight: number, change: number): void {
    root.count += change;
    const { refs, ids, offsets } = this.at;
    for (let height = fromHeight; height <= root.height; height += 1) {
      this.pages.addToCount(refs[height], ids[height], offsets[height], change);
    }
  }

  /** Returns the path's inner page at this height, prepared for a write in place. */
  #ownInner(height: number): EntryRef {
    const page = this.pages.find(this.at.ids[height]);
    this.pages.live.prepareWrite(page);
    return page;
  }

  /** Splits the leaf that holds this rank until it is within its limit or has only one element. */
  protected splitLeaf(root: TreeRoot, rank: number, growth: Growth): void {
    do this.at.toRank(root, rank);
    while (this.#splitHere(root, growth));
  }

  /** Splits the current leaf if it is too long. Returns true if one of the halves may still be too long. */
  #splitHere(root: TreeRoot, growth: Growth): boolean {
    const { at, shape } = this;
    const length = this.pages.live.store.entries.valueLength(at.leafRef);
    if (length <= shape.leafBytesMax || at.leafCount === 1) return false;
    const cut = leafCut(at, length, growth);
    const separator =
      shape.element === "value" ? NO_BYTES : separatorBetween(at.buffer, cut.before, cut.behind);
    const right = this.#cutOff(at.leafId, cut.offset);
    const left = { id: at.leafId, count: cut.place, separator: NO_BYTES };
    this.addSibling(
      root,
      1,
      left,
      { id: right, count: at.leafCount - cut.place, separator },
      growth,
    );
    return Math.max(cut.offset, length - cut.offset) > shape.leafBytesMax;
  }

  /** Moves a page's bytes from `offset` onward to a new page, and returns its number. */
  #cutOff(id: number, offset: number): number {
    const { live } = this.pages;
    const { entries } = live.store;
    const moved = entries.valueLength(this.pages.find(id)) - offset;
    const right = this.pages.make(moved);
    const left = this.pages.find(id);
    const start = entries.valueStart(left) + offset;
    entries.writeValue(this.pages.find(right), entries.valueBuffer(left), start, start + moved);
    live.onCarried?.(left, this.pages.find(right));
    live.splice(left, offset, moved, 0);
    return right;
  }

  /** Replaces the path's child at this height with `left` and `right`. */
  protected addSibling(
    root: TreeRoot,
    height: number,
    left: InnerChild,
    right: InnerChild,
    growth: Growth,
  ): void {
    const { entries } = this.pages.live.store;
    if (height > root.height) {
      const leftBytes = innerBytes(0);
      const id = this.pages.make(leftBytes + innerBytes(right.separator.length));
      this.pages.watchers.setRootId(root, id);
      root.height = height;
      const top = this.pages.find(root.id);
      const start = entries.valueStart(top);
      writeInner(entries.valueBuffer(top), start, left);
      writeInner(entries.valueBuffer(top), start + leftBytes, right);
      return;
    }
    const page = this.#ownInner(height);
    const start = entries.valueStart(page);
    const child = start + this.at.offsets[height];
    writePageId(entries.valueBuffer(page), child, left.id);
    setInnerCount(entries.valueBuffer(page), child, left.count);
    const behind = innerEnd(entries.valueBuffer(page), child) - start;
    const longer = this.pages.live.splice(page, behind, 0, innerBytes(right.separator.length));
    writeInner(entries.valueBuffer(longer), entries.valueStart(longer) + behind, right);
    if (entries.valueLength(longer) > INNER_BYTES_MAX) {
      this.#splitInner(root, height, growth);
    }
  }

  #splitInner(root: TreeRoot, height: number, growth: Growth): void {
    const id = this.at.ids[height];
    const { entries } = this.pages.live.store;
    const page = this.pages.find(id);
    const cut = innerCut(entries.valueBytes(page), growth);
    if (cut === null) return;
    const left = { id, count: cut.countBefore, separator: NO_BYTES };
    const right = {
      id: this.#cutOff(id, cut.offset),
      count: cut.countBehind,
      separator: cut.separator,
    };
    this.addSibling(root, height + 1, left, right, growth);
  }

  /** Removes the largest subtree of at most `count` elements that begins with the current leaf. Returns their number, which may be 0. */
  #removeWhole(root: TreeRoot, count: number): number {
    const { at } = this;
    if (count >= root.count && at.leafRank === 0) {
      const all = root.count;
      this.free(root);
      return all;
    }
    for (let height = root.height; height > 0; height -= 1) {
      const below = at.counts[height];
      if (below <= count && at.rankAt(height) === at.leafRank) {
        this.#removeChild(root, height);
        return below;
      }
    }
    return 0;
  }

  /** Removes the path's child at this height with its subtree. */
  #removeChild(root: TreeRoot, height: number): void {
    const { at } = this;
    const { live } = this.pages;
    this.addToCounts(root, height, -at.counts[height]);
    const { entries } = live.store;
    const from = this.pages.find(at.ids[height]);
    const start = entries.valueStart(from);
    this.pages.bury(innerPageId(entries.valueBuffer(from), start + at.offsets[height]), height - 1);
    for (let above = height; above <= root.height; above += 1) {
      const page = this.pages.find(at.ids[above]);
      const first = entries.valueStart(page);
      const child = first + at.offsets[above];
      const bytes = innerEnd(entries.valueBuffer(page), child) - child;
      if (bytes < entries.valueLength(page)) {
        live.splice(page, at.offsets[above], bytes, 0);
        break;
      }
      // The page has no other child, so it is removed too.
      this.pages.free(at.ids[above]);
    }
    this.#lower(root);
  }

  /** Removes up to `countMax` elements at the cursor, which must not empty the leaf. Returns their number. */
  #removeFromLeaf(root: TreeRoot, countMax: number): number {
    const { at } = this;
    const count = Math.min(countMax, at.leafCount - at.place);
    const { live } = this.pages;
    const { entries } = live.store;
    const start = entries.valueStart(at.leafRef) + at.offset;
    let end = start;
    for (let passed = 0; passed < count; passed += 1) {
      end = at.behind(at.buffer, end);
    }
    const leaf = live.splice(at.leafRef, at.offset, end - start, 0);
    this.addToCounts(root, 1, -count);
    this.joinSparse(root, entries.valueLength(leaf));
    return count;
  }

  /** Tries to merge the current leaf if it has become sparse. */
  protected joinSparse(root: TreeRoot, leafBytes: number): void {
    if (root.height > 0 && leafBytes < this.shape.leafBytesMax * SPARSE_PART) {
      this.#joinLeaf(root);
    }
  }

  /** Merges the current leaf with an adjacent sibling if the result is small enough. */
  #joinLeaf(root: TreeRoot): void {
    const { entries } = this.pages.live.store;
    const page = this.pages.find(this.at.ids[1]);
    const buffer = entries.valueBuffer(page);
    const start = entries.valueStart(page);
    const end = start + entries.valueLength(page);
    const child = start + this.at.offsets[1];
    const next = innerEnd(buffer, child);
    if (next < end && this.#mayJoin(buffer, child, next)) {
      this.#join(root, child - start, next - start);
      return;
    }
    let before = start;
    while (before < child && innerEnd(buffer, before) < child) {
      before = innerEnd(buffer, before);
    }
    if (before < child && this.#mayJoin(buffer, before, child)) {
      this.#join(root, before - start, child - start);
    }
  }

  #mayJoin(buffer: Uint8Array, left: number, right: number): boolean {
    const { entries } = this.pages.live.store;
    const bytes =
      entries.valueLength(this.pages.find(innerPageId(buffer, left))) +
      entries.valueLength(this.pages.find(innerPageId(buffer, right)));
    return bytes <= this.shape.leafBytesMax * JOINED_PART;
  }

  /** Merges two leaves, given by the offsets of their records in the parent page. */
  #join(root: TreeRoot, left: number, right: number): void {
    const { live } = this.pages;
    const { entries } = live.store;
    const page = this.pages.find(this.at.ids[1]);
    const leftId = innerPageId(entries.valueBuffer(page), entries.valueStart(page) + left);
    const rightId = innerPageId(entries.valueBuffer(page), entries.valueStart(page) + right);
    const length = entries.valueLength(this.pages.find(leftId));
    const added = entries.valueLength(this.pages.find(rightId));
    const joined = live.splice(this.pages.find(leftId), length, 0, added);
    const from = this.pages.find(rightId);
    const fromStart = entries.valueStart(from);
    entries.writeValue(joined, entries.valueBuffer(from), fromStart, fromStart + added, length);
    this.#absorb(root, left, 1);
  }

  /** `absorbLeaves` for the child at offset `left` of the path's lowest inner page. */
  #absorb(root: TreeRoot, left: number, leaves: number): void {
    const { entries } = this.pages.live.store;
    const page = this.#ownInner(1);
    const buffer = entries.valueBuffer(page);
    const start = entries.valueStart(page);
    const first = innerEnd(buffer, start + left);
    let end = first;
    for (let freed = 0; freed < leaves; freed += 1, end = innerEnd(buffer, end)) {
      addToInnerCount(buffer, start + left, innerCount(buffer, end));
      this.pages.free(innerPageId(buffer, end));
    }
    this.pages.live.splice(page, first - start, end - first, 0);
    this.#lower(root);
  }

  /** Replaces the root with its child for as long as it has only one. */
  #lower(root: TreeRoot): void {
    const { entries } = this.pages.live.store;
    while (root.height > 0) {
      const top = this.pages.find(root.id);
      const buffer = entries.valueBuffer(top);
      const start = entries.valueStart(top);
      if (innerEnd(buffer, start) < start + entries.valueLength(top)) return;
      const child = innerPageId(buffer, start);
      this.pages.free(root.id);
      this.pages.watchers.setRootId(root, child);
      root.height -= 1;
    }
  }
}
