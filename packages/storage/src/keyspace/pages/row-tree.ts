/**
 * A tree ordered by position, for lists. Elements are passed as rows: length-prefixed sequences in the leaf format. So a batch costs about
 * as much as one element, and a tree that grows at its ends has full leaves.
 *
 * A row must not point into this keyspace's memory, and must fit in a leaf unless it has only one element.
 */
import { NO_BYTES, type ByteRange } from "../entries/ports.ts";
import { PageTree } from "./page-tree.ts";
import { endAt } from "./prefixed.ts";
import type { TreeRoot } from "./tree-root.ts";

const REJOINED_BYTES_MAX = 8000;

export interface Row extends ByteRange {
  /** The number of elements. */
  readonly count: number;
}

export class RowTree extends PageTree {
  /** Appends or prepends a row. */
  add(root: TreeRoot, side: "start" | "end", row: Row): void {
    const { buffer, start, end, count } = row;
    if (root.count === 0) {
      root.id = this.#makeLeaf(buffer, start, end);
      root.height = 0;
      root.count = count;
      return;
    }
    const { at, shape } = this;
    this.pages.watchers.of(root)?.splicing(root, side === "end" ? root.count : 0, 0, count);
    at.toRank(root, side === "end" ? root.count : 0);
    const { entries } = this.pages.live.store;
    const room = shape.leafBytesMax - entries.valueLength(at.leafRef);
    if (end - start <= room) {
      this.#put(root, buffer, start, end, count);
      return;
    }
    // A short cold leaf becomes resident, so that it is merged with the new one when they move to disk.
    if (entries.valueLength(at.leafRef) <= REJOINED_BYTES_MAX)
      at.leafRef = this.pages.live.resident(at.leafRef);
    // Fill the existing leaf as far as possible, and put the rest into a new leaf.
    const wanted = side === "end" ? room : end - start - room;
    let cut = start;
    let before = 0;
    while (before < count) {
      const next = endAt(buffer, cut);
      if (side === "end" ? next - start > wanted : cut - start >= wanted) break;
      cut = next;
      before += 1;
    }
    if (side === "end") {
      if (before > 0) this.#put(root, buffer, start, cut, before);
      this.#addLeaf(root, "end", { buffer, start: cut, end, count: count - before });
    } else {
      if (before < count) this.#put(root, buffer, cut, end, count - before);
      this.#addLeaf(root, "start", { buffer, start, end: cut, count: before });
    }
  }

  /** Inserts a row before the element at this rank. */
  insert(root: TreeRoot, rank: number, row: Row): void {
    if (rank === 0 || rank === root.count) {
      this.add(root, rank === 0 ? "start" : "end", row);
      return;
    }
    this.pages.watchers.of(root)?.splicing(root, rank, 0, row.count);
    this.at.toRank(root, rank);
    this.#put(root, row.buffer, row.start, row.end, row.count);
    this.#splitLong(root, rank);
  }

  /** Replaces the element at this rank, which must exist, with a row of one element. */
  replaceAt(root: TreeRoot, rank: number, row: Row): void {
    const { at } = this;
    this.pages.watchers.of(root)?.splicing(root, rank, 1, 1);
    at.toRank(root, rank);
    const { live } = this.pages;
    const old = at.leafStart + at.offset;
    const removed = at.behind(at.buffer, old) - old;
    const leaf = live.splice(at.leafRef, at.offset, removed, row.end - row.start);
    live.store.entries.writeValue(leaf, row.buffer, row.start, row.end, at.offset);
    this.#splitLong(root, rank);
  }

  /** Replaces the contents of the current leaf with `kept`, which must not be empty. */
  thin(root: TreeRoot, kept: Row): void {
    const { at } = this;
    this.pages.watchers.of(root)?.splicing(root, at.leafRank, at.leafCount, kept.count);
    const bytes = kept.end - kept.start;
    const { live } = this.pages;
    live.store.entries.writeValue(
      live.resizeValue(at.leafRef, bytes),
      kept.buffer,
      kept.start,
      kept.end,
    );
    this.addToCounts(root, 1, kept.count - at.leafCount);
    this.joinSparse(root, bytes);
  }

  #splitLong(root: TreeRoot, rank: number): void {
    const { entries } = this.pages.live.store;
    if (entries.valueLength(this.pages.find(this.at.leafId)) > this.shape.leafBytesMax) {
      this.splitLeaf(root, rank, "middle");
    }
  }

  /** Inserts at the cursor. */
  #put(root: TreeRoot, buffer: Uint8Array, start: number, end: number, count: number): void {
    const { at } = this;
    const { live } = this.pages;
    const leaf = live.splice(at.leafRef, at.offset, 0, end - start);
    live.store.entries.writeValue(leaf, buffer, start, end, at.offset);
    this.addToCounts(root, 1, count);
  }

  #makeLeaf(buffer: Uint8Array, start: number, end: number): number {
    const id = this.pages.make(end - start);
    this.pages.live.store.entries.writeValue(this.pages.find(id), buffer, start, end);
    return id;
  }

  #addLeaf(root: TreeRoot, side: "start" | "end", { buffer, start, end, count }: Row): void {
    const { at } = this;
    at.toUnreadLeaf(root, side === "end" ? root.count : 0);
    const there = { id: at.leafId, count: at.leafCount, separator: NO_BYTES };
    const made = { id: this.#makeLeaf(buffer, start, end), count, separator: NO_BYTES };
    this.addToCounts(root, 1, count);
    if (side === "end") this.addSibling(root, 1, there, made, side);
    else this.addSibling(root, 1, made, there, side);
  }
}
