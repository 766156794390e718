/**
 * Lists. A short list is packed into its entry, and a long one is stored in the leaves of a tree. A "piece" is the
 * packed entry or one leaf, and a "row" is a batch of encoded elements.
 */
import { copyBytes } from "../../entries/copy-bytes.ts";
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import { TREE_ROOT_BYTES, TreeRoot } from "../../pages/tree-root.ts";
import { endAt, passStrings, SHORT_BYTES_MAX } from "../../pages/prefixed.ts";
import type { Row } from "../../pages/row-tree.ts";
import { stemBytes } from "../../pages/digits.ts";
import type { ElementSink } from "../../pages/string-rows.ts";
import { ENCODING_PACKED, ENCODING_PAGED } from "../collection-entries.ts";
import { ValueType } from "../value-type.ts";
import { ListElements, ElementRow, PACKED_HEAD_BYTES } from "./list-elements.ts";

const PACKED_TYPE_BYTE = (ENCODING_PACKED << 4) | ValueType.List;
const PAGED_TYPE_BYTE = (ENCODING_PAGED << 4) | ValueType.List;
/** The limit of a packed list. It is small because reaching the last element takes a scan, and growth takes a copy. */
const PACKED_BYTES_MAX = 512;

export class Lists extends ListElements {
  readonly #root: TreeRoot = new TreeRoot();
  readonly #moved: ElementRow = new ElementRow();
  readonly writer: ListWriter = new ListWriter(this);
  #scratch: Buffer = Buffer.allocUnsafeSlow(PACKED_BYTES_MAX);

  /**
   * Replaces the key's value with a list of the elements in `row`. Every list is created here, unless it is copied, renamed or restored as
   * a whole.
   */
  make(key: ByteRange, row: Row, nowMs: number): EntryRef {
    const bytes = row.end - row.start;
    if (PACKED_HEAD_BYTES + bytes <= PACKED_BYTES_MAX) {
      const length = PACKED_HEAD_BYTES + bytes;
      const made = this.entries.make(key, PACKED_TYPE_BYTE, length, nowMs);
      return this.#writePacked(made, PACKED_HEAD_BYTES, row, row.count);
    }
    const moved = this.#moved.clear();
    this.#chooseStem(moved, row.buffer, row.start);
    if (moved.stemBytes > 0) this.readPlain(row, moved);
    const root = this.#root;
    root.clear();
    this.tree.add(root, "end", moved.stemBytes > 0 ? moved : row);
    const bytesOfRoot = TREE_ROOT_BYTES + moved.stemBytes;
    const made = this.entries.make(key, PAGED_TYPE_BYTE, bytesOfRoot, nowMs);
    this.#writeRoot(made, moved);
    return made;
  }

  /** Adds the elements of `row` at one end. */
  add(ref: EntryRef, side: ListSide, row: Row): EntryRef {
    let list = ref;
    let fitting = row;
    if (this.isPacked(ref)) {
      const { live } = this.entries;
      const length = live.store.entries.valueLength(ref);
      const added = row.end - row.start;
      if (length + added <= PACKED_BYTES_MAX) {
        const count = this.length(ref) + row.count;
        const at = side === "start" ? PACKED_HEAD_BYTES : length;
        list = live.splice(ref, at, 0, added);
        return this.#writePacked(list, at, row, count);
      }
      list = this.#spread(ref);
      fitting = this.#fit(row, list);
    }
    const root = this.paged.read(list, 0, this.#root);
    this.tree.add(root, side, fitting);
    this.paged.write(list, 0, root);
    return list;
  }

  /** Inserts an element at a rank between 0 and the list's length. */
  insert(ref: EntryRef, rank: number, element: ByteRange): EntryRef {
    return this.#change(ref, rank, 0, this.rowOf(ref, element));
  }

  replace(ref: EntryRef, rank: number, element: ByteRange): EntryRef {
    return this.#change(ref, rank, 1, this.rowOf(ref, element));
  }

  #change(ref: EntryRef, rank: number, removed: 0 | 1, row: Row): EntryRef {
    let list = ref;
    let fitting = row;
    if (this.isPacked(ref)) {
      this.findPiece(ref, rank);
      const from = this.offsetOf(rank);
      const removedBytes = removed === 0 ? 0 : endAt(this.buffer, from) - from;
      const bytes = this.end - this.start - removedBytes + row.end - row.start;
      if (PACKED_HEAD_BYTES + bytes <= PACKED_BYTES_MAX) {
        const at = PACKED_HEAD_BYTES + from - this.start;
        const count = this.count - removed + 1;
        list = this.entries.live.splice(ref, at, removedBytes, row.end - row.start);
        return this.#writePacked(list, at, row, count);
      }
      list = this.#spread(ref);
      fitting = this.#fit(row, list);
    }
    const root = this.paged.read(list, 0, this.#root);
    if (removed === 0) this.tree.insert(root, rank, fitting);
    else this.tree.replaceAt(root, rank, fitting);
    this.paged.write(list, 0, root);
    return list;
  }

  /** Removes `count` existing elements starting at `rank`. Returns the entry, or 0 if the list became empty and was deleted. */
  remove(ref: EntryRef, rank: number, count: number): EntryRef {
    if (count === 0) return ref;
    const length = this.length(ref);
    if (count === length) {
      this.entries.remove(ref);
      return 0;
    }
    if (this.isPacked(ref)) {
      this.findPiece(ref, rank);
      const from = this.offsetOf(rank);
      const to = passStrings(this.buffer, from, count);
      const at = PACKED_HEAD_BYTES + from - this.start;
      const list = this.entries.live.splice(ref, at, to - from, 0);
      this.#setPackedCount(list, length - count);
      return list;
    }
    const root = this.paged.read(ref, 0, this.#root);
    this.tree.remove(root, rank, count);
    this.paged.write(ref, 0, root);
    return ref;
  }

  /** Emits and removes `count` existing elements at one end. Returns the entry, or 0 if the list became empty and was deleted. */
  take(ref: EntryRef, side: ListSide, count: number, sink: ElementSink): EntryRef {
    const length = this.length(ref);
    const last = length - 1;
    if (count === 1 && last > 0 && !this.isPacked(ref)) {
      const root = this.paged.read(ref, 0, this.#root);
      this.tree.seek(root, side === "start" ? 0 : last);
      this.readFound(ref, sink);
      this.tree.removeFound(root);
      this.paged.write(ref, 0, root);
      return ref;
    }
    if (side === "start") this.read(ref, 0, count, sink);
    else this.readBackward(ref, last, count, sink);
    return this.remove(ref, side === "start" ? 0 : length - count, count);
  }

  /** Removes up to `limit` elements equal to `wanted`, the last ones with `isBackward`; returns how many. */
  removeEqual(ref: EntryRef, wanted: ByteRange, limit: number, isBackward: boolean): number {
    const row = this.rowOf(ref, wanted);
    const length = this.length(ref);
    let list = ref;
    let removed = 0;
    let judged = 0;
    while (judged + removed < length && removed < limit) {
      const left = length - removed;
      this.findPiece(list, isBackward ? left - 1 - judged : judged);
      const first = isBackward ? 0 : judged - this.rank;
      const behind = isBackward ? left - judged - this.rank : this.count;
      const kept = this.#withoutEqual(row, first, behind, limit - removed, isBackward);
      const gone = this.count - kept.count;
      judged += behind - first - gone;
      removed += gone;
      if (kept.count === 0) list = this.remove(list, this.rank, gone);
      else if (gone > 0) list = this.#keep(list, kept);
    }
    return removed;
  }

  /** Returns the current piece without the matching elements in the index range [first, behind). It is a copy if any matched. */
  #withoutEqual(
    wanted: ElementRow,
    first: number,
    behind: number,
    limit: number,
    isBackward: boolean,
  ): Row {
    const { buffer, start, end, count } = this;
    const equal: number[] = [];
    const most = isBackward ? Infinity : limit;
    let at = this.offsetOf(first);
    for (let place = first; place < behind; place += 1) {
      if (wanted.isAt(buffer, at) && equal.push(at) === most) break;
      at = endAt(buffer, at);
    }
    const gone = Math.min(equal.length, limit);
    if (gone === 0) return { buffer, start, end, count };
    if (end - start > this.#scratch.length) this.#scratch = Buffer.allocUnsafeSlow(end - start);
    const scratch = this.#scratch;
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
    if (this.isPacked(ref)) {
      const length = PACKED_HEAD_BYTES + kept.end - kept.start;
      const list = this.entries.live.resizeValue(ref, length);
      return this.#writePacked(list, PACKED_HEAD_BYTES, kept, kept.count);
    }
    const root = this.paged.read(ref, 0, this.#root);
    this.tree.thin(root, kept);
    this.paged.write(ref, 0, root);
    return ref;
  }

  /** Converts a packed list to a tree. */
  #spread(ref: EntryRef): EntryRef {
    const moved = this.#moved.clear();
    this.findPiece(ref, 0);
    this.#chooseStem(moved, this.buffer, this.start);
    this.read(ref, 0, this.count, moved);
    const root = this.#root;
    root.clear();
    this.tree.add(root, "end", moved);
    const bytes = TREE_ROOT_BYTES + moved.stemBytes;
    const list = this.entries.reshape(ref, PAGED_TYPE_BYTE, bytes);
    this.#writeRoot(list, moved);
    return list;
  }

  /**
   * A list takes its stem, a shared prefix that is stored only once (digits.ts), from its first element when it
   * becomes a tree. It never changes.
   */
  #chooseStem(row: ElementRow, buffer: Uint8Array, at: number): void {
    const length = buffer[at];
    const start = at + 1;
    const isShort = length <= SHORT_BYTES_MAX;
    row.useStem(buffer, start, isShort ? start + stemBytes(buffer, start, start + length) : start);
  }

  #writeRoot(ref: EntryRef, { stem, stemBytes: bytes }: ElementRow): void {
    this.entries.live.store.entries.writeValue(ref, stem, 0, bytes, TREE_ROOT_BYTES);
    this.paged.write(ref, 0, this.#root);
  }

  /** Re-encodes a row that was built for a packed list with the stem that the list now has. */
  #fit(row: Row, list: EntryRef): Row {
    const moved = this.prepare(this.#moved, list).clear();
    if (moved.stemBytes === 0) return row;
    this.readPlain(row, moved);
    return moved;
  }

  /** Writes a row into a packed list, which then has `count` elements. */
  #writePacked(
    ref: EntryRef,
    offset: number,
    { buffer, start, end }: Row,
    count: number,
  ): EntryRef {
    this.entries.live.store.entries.writeValue(ref, buffer, start, end, offset);
    this.#setPackedCount(ref, count);
    return ref;
  }

  #setPackedCount(ref: EntryRef, count: number): void {
    const { entries } = this.entries.live.store;
    const buffer = entries.valueBuffer(ref);
    const at = entries.valueStart(ref);
    buffer[at] = count;
    buffer[at + 1] = count >>> 8;
  }
}

export type ListSide = "start" | "end";

/**
 * Pushes any number of elements onto one end of a list in batches: call `begin`, `bulkRange` for each element, and `end`. Only the first
 * element may point into the keyspace's memory.
 */
class ListWriter {
  readonly #lists: Lists;
  readonly #row: ElementRow = new ElementRow();
  #side: ListSide = "end";
  #ref: EntryRef = 0;
  #key: ByteRange | null = null;
  #nowMs = 0;

  constructor(lists: Lists) {
    this.#lists = lists;
  }

  /** Starts adding to an existing list. */
  begin(ref: EntryRef, side: ListSide): this {
    this.#ref = ref;
    this.#side = side;
    this.#lists.prepare(this.#row, ref).clear(side);
    return this;
  }

  /** Starts a new list that replaces the key's value. Nothing changes if no element follows. */
  beginNew(key: ByteRange, side: ListSide, nowMs: number): this {
    this.#key = key;
    this.#nowMs = nowMs;
    return this.begin(0, side);
  }

  /** Adds one element. The name comes from `ElementSink`. */
  bulkRange(buffer: Uint8Array, start: number, end: number): void {
    if (this.#row.take(buffer, start, end)) return;
    this.#flush();
    this.#row.take(buffer, start, end);
  }

  /** Writes the last batch and returns the list, or 0 if none was created. */
  end(): EntryRef {
    if (this.#row.count > 0) this.#flush();
    this.#key = null;
    return this.#ref;
  }

  #flush(): void {
    this.#ref =
      this.#ref === 0 && this.#key !== null
        ? this.#lists.make(this.#key, this.#row, this.#nowMs)
        : this.#lists.add(this.#ref, this.#side, this.#row);
    this.#lists.prepare(this.#row, this.#ref).clear(this.#side);
  }
}
