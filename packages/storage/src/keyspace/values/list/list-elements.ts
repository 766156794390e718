/**
 * Reads list elements in place, from a packed entry (| count u16 | elements |) or from the leaves of a tree. A "piece" is either the packed
 * entry or one leaf.
 */
import { copyBytes } from "../../entries/copy-bytes.ts";
import { startsWith } from "../../pages/byte-order.ts";
import {
  digitsMark,
  packDigits,
  packStemmed,
  STEM_BYTES_MAX,
  stemmedMark,
} from "../../pages/digits.ts";
import {
  DIGITS_MARK_MIN,
  DIGITS_MARKED_BYTES,
  prefixBytes,
  writePrefix,
  endAt,
  passStrings,
} from "../../pages/prefixed.ts";
import { RowTree, type Row } from "../../pages/row-tree.ts";
import type { EntryRef, ByteRange } from "../../entries/ports.ts";
import { StringRows, type ElementSink } from "../../pages/string-rows.ts";
import { TREE_ROOT_BYTES, TreeRoot, PAGE_ID_BYTES } from "../../pages/tree-root.ts";
import { ENCODING_PACKED, type CollectionEntries, TreesInValue } from "../collection-entries.ts";
import { NARROW_HEADER_BYTES } from "../../entries/entry-layout.ts";

/** A row of this size fits in any leaf. */
const ROW_BYTES_MAX = 1024;

/** A batch of list elements, copied into their stored form: length-prefixed, with digit strings packed. */
export class ElementRow implements Row {
  buffer: Buffer = Buffer.allocUnsafeSlow(ROW_BYTES_MAX);
  start = 0;
  end = 0;
  count = 0;
  readonly #usual: Buffer = this.buffer;
  #side: "start" | "end" = "end";
  /**
   * The stem of the destination list: a prefix that its elements share and that is stored only once
   * (digits.ts).
   */
  readonly stem: Buffer = Buffer.alloc(STEM_BYTES_MAX);
  stemBytes = 0;

  /** Sets the stem with which subsequent elements are encoded. */
  useStem(buffer: Uint8Array, start: number, end: number): void {
    this.stemBytes = end - start;
    if (end > start) copyBytes(buffer, start, end, this.stem, 0);
  }

  /** Empties the row but keeps the stem. `side` chooses whether elements are then appended or prepended. */
  clear(side: "start" | "end" = "end"): this {
    this.buffer = this.#usual;
    this.start = side === "end" ? 0 : ROW_BYTES_MAX;
    this.end = this.start;
    this.count = 0;
    this.#side = side;
    return this;
  }

  /** Adds an element, or returns false if the row is full. An empty row accepts an element of any size. */
  take(bytes: Uint8Array, start: number, end: number): boolean {
    const digits = start + this.stemBytes;
    const stemmed = this.#hasStem(bytes, start, end) ? stemmedMark(bytes, digits, end) : 0;
    const mark = stemmed === 0 ? digitsMark(bytes, start, end) : stemmed;
    const length = end - start;
    const added =
      mark === 0 ? prefixBytes(length) + length : 1 + DIGITS_MARKED_BYTES[mark - DIGITS_MARK_MIN];
    if (this.end - this.start + added > ROW_BYTES_MAX) {
      if (this.count > 0) return false;
      this.buffer = Buffer.allocUnsafeSlow(added);
      this.start = this.#side === "end" ? 0 : added;
      this.end = this.start;
    }
    const at = this.#side === "end" ? this.end : this.start - added;
    if (this.#side === "end") this.end += added;
    else this.start = at;
    this.count += 1;
    if (mark === 0) {
      copyBytes(bytes, start, end, this.buffer, writePrefix(this.buffer, at, length));
      return true;
    }
    this.buffer[at] = mark;
    if (stemmed > 0) packStemmed(bytes, digits, end, this.buffer, at + 1, at + added);
    else packDigits(bytes, start, end, this.buffer, at + 1, at + added);
    return true;
  }

  #hasStem(bytes: Uint8Array, start: number, end: number): boolean {
    const { stem, stemBytes } = this;
    return (
      stemBytes > 0 && end - start >= stemBytes && startsWith(bytes, start, stem, 0, stemBytes)
    );
  }

  /** Implements `ElementSink`. The element must fit. */
  bulkRange(bytes: Uint8Array, start: number, end: number): void {
    this.take(bytes, start, end);
  }

  /** Replaces the row's contents with one element. */
  set(bytes: Uint8Array, start: number, end: number): this {
    this.clear().take(bytes, start, end);
    return this;
  }

  /** Whether the stored element at `at` equals this row's only element. Equal elements have equal encodings. */
  isAt(buffer: Uint8Array, at: number): boolean {
    const { buffer: own, end } = this;
    for (let offset = 0; offset < end; offset += 1) {
      if (buffer[at + offset] !== own[offset]) return false;
    }
    return true;
  }
}

/**
 * The block size of a leaf for `listPackedSize` -1 to -5. It is a quarter of Redis' node size, because a leaf can only be scanned from its
 * start.
 */
const LEAF_BLOCK_BYTES = [1088, 2184, 4096, 8192, 16_360] as const;
const LEAF_HEADER_BYTES = NARROW_HEADER_BYTES + PAGE_ID_BYTES;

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
  readonly paged: TreesInValue;
  /** The current piece: its bytes, its number of elements and the rank of its first one. */
  protected buffer: Buffer = Buffer.alloc(0);
  protected start = 0;
  protected end = 0;
  protected count = 0;
  protected rank = 0;
  protected readonly entries: CollectionEntries;
  protected readonly tree: RowTree;
  readonly #root: TreeRoot = new TreeRoot();
  readonly #rows: StringRows = new StringRows(0);
  readonly #row: ElementRow = new ElementRow();
  /** Element offsets, for reading backwards. */
  readonly #offsets: number[] = [];

  constructor(entries: CollectionEntries) {
    const { limits } = entries;
    this.entries = entries;
    this.tree = new RowTree(entries.pages, {
      element: "value",
      mayBeCold: true,
      get leafBytesMax() {
        return leafBytesMax(limits.listPackedSize);
      },
    });
    this.paged = new TreesInValue(entries, [this.tree], STEM_BYTES_MAX);
  }

  protected isPacked(ref: EntryRef): boolean {
    return this.entries.encoding(ref) === ENCODING_PACKED;
  }

  length(ref: EntryRef): number {
    if (!this.isPacked(ref)) return this.paged.read(ref, 0, this.#root).count;
    const { entries } = this.entries.live.store;
    const buffer = entries.valueBuffer(ref);
    const at = entries.valueStart(ref);
    return buffer[at] | (buffer[at + 1] << 8);
  }

  /** Moves to the piece that holds this rank, which must exist. */
  protected findPiece(ref: EntryRef, rank: number): void {
    if (this.isPacked(ref)) {
      const { entries } = this.entries.live.store;
      const start = entries.valueStart(ref);
      this.buffer = entries.valueBuffer(ref);
      this.start = start + PACKED_HEAD_BYTES;
      this.end = start + entries.valueLength(ref);
      this.rank = 0;
      this.count = this.length(ref);
      return;
    }
    const { at } = this.tree;
    at.toLeaf(this.paged.read(ref, 0, this.#root), rank);
    this.buffer = at.buffer;
    this.start = at.leafStart;
    this.end = at.leafEnd;
    this.rank = at.leafRank;
    this.count = at.leafCount;
  }

  /** The offset of the element with this index in the current piece. */
  protected offsetOf(place: number): number {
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
  protected readFound(ref: EntryRef, sink: ElementSink): void {
    this.#openStem(ref);
    const { at } = this.tree;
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
   * (digits.ts).
   */
  protected readPlain({ buffer, start, count }: Row, sink: ElementSink): void {
    this.#rows.read(buffer as Buffer, start, count, sink);
  }

  /** Visits the ranks of the elements equal to `element` until `visit` returns false. `visit` must not change the keyspace. */
  search(
    ref: EntryRef,
    element: ByteRange,
    { rank, count, isBackward }: ElementSearch,
    visit: (rank: number) => boolean,
  ): void {
    const wanted = this.rowOf(ref, element);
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

  /** Gives the batch `row` this list's stem. `ref` is 0 for a list that does not exist yet. */
  prepare(row: ElementRow, ref: EntryRef): ElementRow {
    const { entries } = this.entries.live.store;
    if (ref === 0 || this.isPacked(ref)) row.useStem(row.stem, 0, 0);
    else {
      const start = entries.valueStart(ref);
      const end = start + entries.valueLength(ref);
      row.useStem(entries.valueBuffer(ref), start + TREE_ROOT_BYTES, end);
    }
    return row;
  }

  protected rowOf(ref: EntryRef, element: ByteRange): ElementRow {
    return this.prepare(this.#row, ref).set(element.buffer, element.start, element.end);
  }

  /** A packed list has no stem and no stemmed elements, so the previous stem can stay. */
  #openStem(ref: EntryRef): void {
    if (this.isPacked(ref)) return;
    const { entries } = this.entries.live.store;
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

/** Other settings get the default size, because the number of elements per leaf affects no command. */
function leafBytesMax(listPackedSize: number): number {
  const bytes = LEAF_BLOCK_BYTES[-1 - listPackedSize] ?? LEAF_BLOCK_BYTES[1];
  return bytes - LEAF_HEADER_BYTES;
}
