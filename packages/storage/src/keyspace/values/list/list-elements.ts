/**
 * Reads list elements in place, from a packed entry (| count u16 | elements |) or from the leaves of a tree. A "piece" is either the packed
 * entry or one leaf.
 */
import type { EntryRef } from "../../entries/ports.ts";
import { endAt, passStrings } from "../../pages/prefixed.ts";
import type { Row, RowTree } from "../../pages/row-tree.ts";
import { StringRows, type ElementSink } from "../../pages/string-rows.ts";
import { TREE_ROOT_BYTES, TreeRoot } from "../../pages/tree-root.ts";
import { ENCODING_PACKED, type CollectionEntries } from "../collection-entries.ts";
import type { ElementRow } from "./element-row.ts";
import type { TreesInValue } from "../paged-value.ts";

/** Bytes before the elements of a packed list. */
export const PACKED_HEAD_BYTES = 2;

/** Where to look for equal elements. */
export interface ElementSearch {
  /** The rank at which the search starts. */
  readonly rank: number;
  /** The most elements to examine. */
  readonly count: number;
  readonly isBackward: boolean;
}

export class ListElements {
  /** The current piece: its bytes, its number of elements and the rank of its first one. */
  buffer: Buffer = Buffer.alloc(0);
  start = 0;
  end = 0;
  count = 0;
  rank = 0;
  readonly #entries: CollectionEntries;
  readonly #trees: TreesInValue;
  readonly #tree: RowTree;
  readonly #root: TreeRoot = new TreeRoot();
  readonly #rows: StringRows = new StringRows(0);
  /** Element offsets, for reading backwards. */
  readonly #offsets: number[] = [];

  constructor(entries: CollectionEntries, trees: TreesInValue, tree: RowTree) {
    this.#entries = entries;
    this.#trees = trees;
    this.#tree = tree;
  }

  isPacked(ref: EntryRef): boolean {
    return this.#entries.encoding(ref) === ENCODING_PACKED;
  }

  length(ref: EntryRef): number {
    if (!this.isPacked(ref)) return this.#trees.read(ref, 0, this.#root).count;
    const { entries } = this.#entries.live.store;
    const buffer = entries.valueBuffer(ref);
    const at = entries.valueStart(ref);
    return buffer[at] | (buffer[at + 1] << 8);
  }

  /** Moves to the piece that holds this rank, which must exist. */
  findPiece(ref: EntryRef, rank: number): void {
    if (this.isPacked(ref)) {
      const { entries } = this.#entries.live.store;
      const start = entries.valueStart(ref);
      this.buffer = entries.valueBuffer(ref);
      this.start = start + PACKED_HEAD_BYTES;
      this.end = start + entries.valueLength(ref);
      this.rank = 0;
      this.count = this.length(ref);
      return;
    }
    const { at } = this.#tree;
    at.toLeaf(this.#trees.read(ref, 0, this.#root), rank);
    this.buffer = at.buffer;
    this.start = at.leafStart;
    this.end = at.leafEnd;
    this.rank = at.leafRank;
    this.count = at.leafCount;
  }

  /** The offset of the element with this index in the current piece. */
  offsetOf(place: number): number {
    return passStrings(this.buffer, this.start, place);
  }

  /** Emits `count` elements starting at `rank`. They must exist. */
  read(ref: EntryRef, rank: number, count: number, sink: ElementSink): void {
    this.#openStem(ref);
    const end = rank + count;
    for (let next = rank; next < end; next = this.rank + this.count) {
      this.findPiece(ref, next);
      const here = Math.min(end, this.rank + this.count) - next;
      this.#rows.read(this.buffer, this.offsetOf(next - this.rank), here, sink);
    }
  }

  /** Emits the element at the tree's cursor. */
  readFound(ref: EntryRef, sink: ElementSink): void {
    this.#openStem(ref);
    const { at } = this.#tree;
    this.#rows.read(at.buffer, at.leafStart + at.offset, 1, sink);
  }

  /** Emits `count` elements backwards from `rank`. They must exist. */
  readBackward(ref: EntryRef, rank: number, count: number, sink: ElementSink): void {
    this.#openStem(ref);
    const last = rank - count;
    for (let next = rank; next > last; next = this.rank - 1) {
      this.findPiece(ref, next);
      const offsets = this.#offsetsUpTo(next - this.rank);
      const first = Math.max(last + 1 - this.rank, 0);
      for (let place = next - this.rank; place >= first; place -= 1) {
        this.#rows.read(this.buffer, offsets[place], 1, sink);
      }
    }
  }

  /**
   * Emits the elements of a batch that was encoded without a stem, the shared prefix that a large list stores only once
   * (stemmed-digits.ts).
   */
  readPlain({ buffer, start, count }: Row, sink: ElementSink): void {
    this.#rows.read(buffer as Buffer, start, count, sink);
  }

  /** Visits the ranks of the elements equal to `wanted` until `visit` returns false. */
  search(
    ref: EntryRef,
    wanted: ElementRow,
    { rank, count, isBackward }: ElementSearch,
    visit: (rank: number) => boolean,
  ): void {
    const step = isBackward ? -1 : 1;
    const length = this.length(ref);
    const end = isBackward ? Math.max(rank - count, -1) : Math.min(rank + count, length);
    let next = rank;
    while (next !== end && next >= 0 && next < length) {
      this.findPiece(ref, next);
      const { buffer } = this;
      const behind = isBackward
        ? Math.max(end, this.rank - 1)
        : Math.min(end, this.rank + this.count);
      const offsets = this.#offsetsUpTo((isBackward ? next : behind - 1) - this.rank);
      for (; next !== behind; next += step) {
        if (wanted.isAt(buffer, offsets[next - this.rank]) && !visit(next)) return;
      }
    }
  }

  /** A packed list has no stem and no stemmed elements, so the previous stem can stay. */
  #openStem(ref: EntryRef): void {
    if (this.isPacked(ref)) return;
    const { entries } = this.#entries.live.store;
    const start = entries.valueStart(ref);
    const end = start + entries.valueLength(ref);
    this.#rows.useStem(entries.valueBuffer(ref), start + TREE_ROOT_BYTES, end);
  }

  /** Valid until the next call. */
  #offsetsUpTo(place: number): readonly number[] {
    const { buffer } = this;
    const offsets = this.#offsets;
    let at = this.start;
    for (let passed = 0; passed <= place; passed += 1) {
      offsets[passed] = at;
      at = endAt(buffer, at);
    }
    return offsets;
  }
}
