/**
 * Lists. A short list is packed into its entry, and a long one is stored in the leaves of a tree. A "piece" is the
 * packed entry or one leaf, and a "row" is a batch of encoded elements.
 */
import { copyBytes } from "../../entries/copy-bytes.ts";
import { NARROW_HEADER_BYTES } from "../../entries/entry-layout.ts";
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import { PAGE_ID_BYTES } from "../../pages/page-id.ts";
import { endAt, passStrings, SHORT_BYTES_MAX } from "../../pages/prefixed.ts";
import { RowTree, type Row } from "../../pages/row-tree.ts";
import { STEM_BYTES_MAX, stemBytes } from "../../pages/stemmed-digits.ts";
import type { ElementSink } from "../../pages/string-rows.ts";
import { TREE_ROOT_BYTES, TreeRoot } from "../../pages/tree-root.ts";
import { ENCODING_PACKED, ENCODING_PAGED, type CollectionEntries } from "../collection-entries.ts";
import { ElementRow } from "./element-row.ts";
import { ListElements, PACKED_HEAD_BYTES, type ElementSearch } from "./list-elements.ts";
import { ListWriter, type ListSide } from "./list-writer.ts";
import { TreesInValue } from "../paged-value.ts";
import { ValueType } from "../value-type.ts";

const PACKED_TYPE_BYTE = (ENCODING_PACKED << 4) | ValueType.List;
const PAGED_TYPE_BYTE = (ENCODING_PAGED << 4) | ValueType.List;
/** The limit of a packed list. It is small because reaching the last element takes a scan, and growth takes a copy. */
const PACKED_BYTES_MAX = 512;
/**
 * The block size of a leaf for `listPackedSize` -1 to -5. It is a quarter of Redis' node size, because a leaf can only be scanned from its
 * start.
 */
const LEAF_BLOCK_BYTES = [1088, 2184, 4096, 8192, 16_360] as const;
const LEAF_HEADER_BYTES = NARROW_HEADER_BYTES + PAGE_ID_BYTES;

export class Lists {
  readonly paged: TreesInValue;
  readonly #entries: CollectionEntries;
  readonly #tree: RowTree;
  readonly #root: TreeRoot = new TreeRoot();
  readonly #elements: ListElements;
  readonly #row: ElementRow = new ElementRow();
  readonly #moved: ElementRow = new ElementRow();
  readonly writer: ListWriter = new ListWriter(this);
  #scratch: Buffer = Buffer.allocUnsafeSlow(PACKED_BYTES_MAX);

  constructor(entries: CollectionEntries) {
    const { limits } = entries;
    this.#entries = entries;
    this.#tree = new RowTree(entries.pages, {
      element: "value",
      mayBeCold: true,
      get leafBytesMax() {
        return leafBytesMax(limits.listPackedSize);
      },
    });
    this.paged = new TreesInValue(entries, [this.#tree], STEM_BYTES_MAX);
    this.#elements = new ListElements(entries, this.paged, this.#tree);
  }

  length(ref: EntryRef): number {
    return this.#elements.length(ref);
  }

  /** Emits `count` elements starting at `rank`. They must exist. */
  read(ref: EntryRef, rank: number, count: number, sink: ElementSink): void {
    this.#elements.read(ref, rank, count, sink);
  }

  /** Like `read`, but backwards from `rank`. */
  readBackward(ref: EntryRef, rank: number, count: number, sink: ElementSink): void {
    this.#elements.readBackward(ref, rank, count, sink);
  }

  /** Visits the ranks of the elements equal to `wanted` until `visit` returns false. `visit` must not change the keyspace. */
  search(
    ref: EntryRef,
    wanted: ByteRange,
    where: ElementSearch,
    visit: (rank: number) => boolean,
  ): void {
    const row = this.#rowOf(ref, wanted);
    this.#elements.search(ref, row, where, visit);
  }

  /**
   * Replaces the key's value with a list of the elements in `row`. Every list is created here, unless it is copied, renamed or restored as
   * a whole.
   */
  make(key: ByteRange, row: Row, nowMs: number): EntryRef {
    const bytes = row.end - row.start;
    if (PACKED_HEAD_BYTES + bytes <= PACKED_BYTES_MAX) {
      const length = PACKED_HEAD_BYTES + bytes;
      const made = this.#entries.make(key, PACKED_TYPE_BYTE, length, nowMs);
      this.#write(made, PACKED_HEAD_BYTES, row);
      this.#setPackedCount(made, row.count);
      return made;
    }
    const moved = this.#moved.clear();
    this.#chooseStem(moved, row.buffer, row.start);
    if (moved.stemBytes > 0) this.#elements.readPlain(row, moved);
    const root = this.#root;
    root.clear();
    this.#tree.add(root, "end", moved.stemBytes > 0 ? moved : row);
    const bytesOfRoot = TREE_ROOT_BYTES + moved.stemBytes;
    const made = this.#entries.make(key, PAGED_TYPE_BYTE, bytesOfRoot, nowMs);
    this.#writeRoot(made, moved);
    return made;
  }

  /** Adds the elements of `row` at one end. */
  add(ref: EntryRef, side: ListSide, row: Row): EntryRef {
    let list = ref;
    let fitting = row;
    if (this.#elements.isPacked(ref)) {
      const { live } = this.#entries;
      const length = live.store.entries.valueLength(ref);
      const added = row.end - row.start;
      if (length + added <= PACKED_BYTES_MAX) {
        const count = this.length(ref) + row.count;
        const at = side === "start" ? PACKED_HEAD_BYTES : length;
        list = live.splice(ref, at, 0, added);
        this.#write(list, at, row);
        this.#setPackedCount(list, count);
        return list;
      }
      list = this.#spread(ref);
      fitting = this.#fit(row, list);
    }
    const root = this.paged.read(list, 0, this.#root);
    this.#tree.add(root, side, fitting);
    this.paged.write(list, 0, root);
    return list;
  }

  /** Inserts an element at a rank between 0 and the list's length. */
  insert(ref: EntryRef, rank: number, element: ByteRange): EntryRef {
    const row = this.#rowOf(ref, element);
    return this.#change(ref, rank, 0, row);
  }

  replace(ref: EntryRef, rank: number, element: ByteRange): EntryRef {
    const row = this.#rowOf(ref, element);
    return this.#change(ref, rank, 1, row);
  }

  #change(ref: EntryRef, rank: number, removed: 0 | 1, row: Row): EntryRef {
    const elements = this.#elements;
    let list = ref;
    let fitting = row;
    if (elements.isPacked(ref)) {
      elements.findPiece(ref, rank);
      const from = elements.offsetOf(rank);
      const removedBytes = removed === 0 ? 0 : endAt(elements.buffer, from) - from;
      const bytes = elements.end - elements.start - removedBytes + row.end - row.start;
      if (PACKED_HEAD_BYTES + bytes <= PACKED_BYTES_MAX) {
        const at = PACKED_HEAD_BYTES + from - elements.start;
        const count = elements.count - removed + 1;
        list = this.#entries.live.splice(ref, at, removedBytes, row.end - row.start);
        this.#write(list, at, row);
        this.#setPackedCount(list, count);
        return list;
      }
      list = this.#spread(ref);
      fitting = this.#fit(row, list);
    }
    const root = this.paged.read(list, 0, this.#root);
    if (removed === 0) this.#tree.insert(root, rank, fitting);
    else this.#tree.replaceAt(root, rank, fitting);
    this.paged.write(list, 0, root);
    return list;
  }

  /** Removes `count` existing elements starting at `rank`. Returns the entry, or 0 if the list became empty and was deleted. */
  remove(ref: EntryRef, rank: number, count: number): EntryRef {
    if (count === 0) return ref;
    const elements = this.#elements;
    const length = elements.length(ref);
    if (count === length) {
      this.#entries.remove(ref);
      return 0;
    }
    if (elements.isPacked(ref)) {
      elements.findPiece(ref, rank);
      const from = elements.offsetOf(rank);
      const to = passStrings(elements.buffer, from, count);
      const at = PACKED_HEAD_BYTES + from - elements.start;
      const list = this.#entries.live.splice(ref, at, to - from, 0);
      this.#setPackedCount(list, length - count);
      return list;
    }
    const root = this.paged.read(ref, 0, this.#root);
    this.#tree.remove(root, rank, count);
    this.paged.write(ref, 0, root);
    return ref;
  }

  /** Emits and removes `count` existing elements at one end. Returns the entry, or 0 if the list became empty and was deleted. */
  take(ref: EntryRef, side: ListSide, count: number, sink: ElementSink): EntryRef {
    const elements = this.#elements;
    const length = elements.length(ref);
    const last = length - 1;
    if (count === 1 && last > 0 && !elements.isPacked(ref)) {
      const root = this.paged.read(ref, 0, this.#root);
      this.#tree.seek(root, side === "start" ? 0 : last);
      elements.readFound(ref, sink);
      this.#tree.removeFound(root);
      this.paged.write(ref, 0, root);
      return ref;
    }
    if (side === "start") elements.read(ref, 0, count, sink);
    else elements.readBackward(ref, last, count, sink);
    return this.remove(ref, side === "start" ? 0 : length - count, count);
  }

  /** Removes up to `limit` elements equal to `wanted`, the last ones with `isBackward`; returns how many. */
  removeEqual(ref: EntryRef, wanted: ByteRange, limit: number, isBackward: boolean): number {
    const row = this.#rowOf(ref, wanted);
    const length = this.length(ref);
    let list = ref;
    let removed = 0;
    let judged = 0;
    while (judged + removed < length && removed < limit) {
      const left = length - removed;
      const elements = this.#elements;
      elements.findPiece(list, isBackward ? left - 1 - judged : judged);
      const first = isBackward ? 0 : judged - elements.rank;
      const behind = isBackward ? left - judged - elements.rank : elements.count;
      const kept = this.#withoutEqual(row, { first, behind, limit: limit - removed, isBackward });
      const gone = elements.count - kept.count;
      judged += behind - first - gone;
      removed += gone;
      if (kept.count === 0) list = this.remove(list, elements.rank, gone);
      else if (gone > 0) list = this.#keep(list, kept);
    }
    return removed;
  }

  /** Returns the current piece without the matching elements in the index range [first, behind). It is a copy if any matched. */
  #withoutEqual(
    wanted: ElementRow,
    where: {
      readonly first: number;
      readonly behind: number;
      readonly limit: number;
      readonly isBackward: boolean;
    },
  ): Row {
    const { buffer, start, end, count } = this.#elements;
    const equal: number[] = [];
    const most = where.isBackward ? Infinity : where.limit;
    let at = this.#elements.offsetOf(where.first);
    for (let place = where.first; place < where.behind; place += 1) {
      if (wanted.isAt(buffer, at) && equal.push(at) === most) break;
      at = endAt(buffer, at);
    }
    const gone = Math.min(equal.length, where.limit);
    if (gone === 0) return { buffer, start, end, count };
    const scratch = this.#scratchOf(end - start);
    equal.push(end);
    let from = start;
    let to = 0;
    for (let place = equal.length - 1 - gone; place < equal.length; place += 1) {
      const next = equal[place];
      copyBytes(buffer, from, next, scratch, to);
      to += next - from;
      from = next + wanted.end;
    }
    return { buffer: scratch, start: 0, end: to, count: count - gone };
  }

  /** Replaces the contents of the current piece with `kept`. */
  #keep(ref: EntryRef, kept: Row): EntryRef {
    if (this.#elements.isPacked(ref)) {
      const length = PACKED_HEAD_BYTES + kept.end - kept.start;
      const list = this.#entries.live.resizeValue(ref, length);
      this.#write(list, PACKED_HEAD_BYTES, kept);
      this.#setPackedCount(list, kept.count);
      return list;
    }
    const root = this.paged.read(ref, 0, this.#root);
    this.#tree.thin(root, kept);
    this.paged.write(ref, 0, root);
    return ref;
  }

  /** Converts a packed list to a tree. */
  #spread(ref: EntryRef): EntryRef {
    const elements = this.#elements;
    const moved = this.#moved.clear();
    elements.findPiece(ref, 0);
    this.#chooseStem(moved, elements.buffer, elements.start);
    elements.read(ref, 0, elements.count, moved);
    const root = this.#root;
    root.clear();
    this.#tree.add(root, "end", moved);
    const bytes = TREE_ROOT_BYTES + moved.stemBytes;
    const list = this.#entries.reshape(ref, PAGED_TYPE_BYTE, bytes);
    this.#writeRoot(list, moved);
    return list;
  }

  /**
   * A list takes its stem, a shared prefix that is stored only once (stemmed-digits.ts), from its first element when it
   * becomes a tree. It never changes.
   */
  #chooseStem(row: ElementRow, buffer: Uint8Array, at: number): void {
    const length = buffer[at];
    const start = at + 1;
    const isShort = length <= SHORT_BYTES_MAX;
    row.useStem(buffer, start, isShort ? start + stemBytes(buffer, start, start + length) : start);
  }

  #writeRoot(ref: EntryRef, { stem, stemBytes: bytes }: ElementRow): void {
    const { entries } = this.#entries.live.store;
    const to = entries.valueStart(ref) + TREE_ROOT_BYTES;
    copyBytes(stem, 0, bytes, entries.valueBuffer(ref), to);
    this.paged.write(ref, 0, this.#root);
  }

  /** Re-encodes a row that was built for a packed list with the stem that the list now has. */
  #fit(row: Row, list: EntryRef): Row {
    const moved = this.prepare(this.#moved, list).clear();
    if (moved.stemBytes === 0) return row;
    this.#elements.readPlain(row, moved);
    return moved;
  }

  /** See ListEnds. */
  prepare(row: ElementRow, ref: EntryRef): ElementRow {
    const { entries } = this.#entries.live.store;
    if (ref === 0 || this.#elements.isPacked(ref)) row.useStem(row.stem, 0, 0);
    else {
      const start = entries.valueStart(ref);
      const end = start + entries.valueLength(ref);
      row.useStem(entries.valueBuffer(ref), start + TREE_ROOT_BYTES, end);
    }
    return row;
  }

  #rowOf(ref: EntryRef, element: ByteRange): ElementRow {
    const row = this.prepare(this.#row, ref);
    return row.set(element.buffer, element.start, element.end);
  }

  #scratchOf(bytes: number): Buffer {
    if (bytes > this.#scratch.length) this.#scratch = Buffer.allocUnsafeSlow(bytes);
    return this.#scratch;
  }

  #write(ref: EntryRef, offset: number, { buffer, start, end }: Row): void {
    const { entries } = this.#entries.live.store;
    copyBytes(buffer, start, end, entries.valueBuffer(ref), entries.valueStart(ref) + offset);
  }

  #setPackedCount(ref: EntryRef, count: number): void {
    const { entries } = this.#entries.live.store;
    const buffer = entries.valueBuffer(ref);
    const at = entries.valueStart(ref);
    buffer[at] = count;
    buffer[at + 1] = count >>> 8;
  }
}

/** Other settings get the default size, because the number of elements per leaf affects no command. */
function leafBytesMax(listPackedSize: number): number {
  const bytes = LEAF_BLOCK_BYTES[-1 - listPackedSize] ?? LEAF_BLOCK_BYTES[1];
  return bytes - LEAF_HEADER_BYTES;
}
