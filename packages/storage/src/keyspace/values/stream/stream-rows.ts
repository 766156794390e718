/**
 * Finds, adds, deletes and trims the entries of a stream. They are stored in rows, which correspond to Redis' stream
 * nodes (`stream-row.ts`). Each row is one page (leaf) of a tree, until it is merged with others for the disk.
 */
import { NARROW_CONTENT_BYTES_MAX } from "../../entries/entry-layout.ts";
import { compareBytes } from "../../pages/byte-order.ts";
import { lengthAt, startAt } from "../../pages/prefixed.ts";
import type { CollectionLimits } from "../collection-limits.ts";
import { addCounters, type StreamHead } from "./stream-head.ts";
import { RowSize, RowWriter, type FieldsAndValues, type EntryContent } from "./row-writer.ts";
import { StreamId } from "./stream-id.ts";
import { RowReader } from "./stream-row.ts";
import type { StreamTrees } from "./stream-trees.ts";

/** The size limit of a row regardless of the settings. Together with the longest entry it still fits in a page. */
const ROW_BYTES_MAX: number = 64 * 1024 * 1024;
/** An upper bound on the size of an entry's head, a length prefix or a page's key. */
const OVERHEAD_BYTES_MAX = 24;
/** The limit on the combined fields and values of one entry. */
export const STREAM_ENTRY_BYTES_MAX: number = 400 * 1024 * 1024;

/** How far a stream is trimmed. */
export interface StreamTrim {
  /** MAXLEN, or Infinity when trimming by ID. */
  readonly lengthMax: number;
  /** MINID, or null when trimming by length. */
  readonly minId: StreamId | null;
  /** Whether only whole rows are removed. */
  readonly isApproximate: boolean;
  /** Trimming stops before a row that would take the number of removed entries above this. 0 means no limit. */
  readonly limit: number;
}

interface RowRun {
  readonly rank: number;
  readonly count: number;
}

export class StreamRows {
  readonly #trees: StreamTrees;
  readonly #head: StreamHead;
  readonly #limits: CollectionLimits;
  readonly #reader: RowReader = new RowReader();
  readonly #writer: RowWriter = new RowWriter();
  readonly #size: RowSize = new RowSize();
  readonly #first: StreamId = new StreamId();
  /** How much the writer may collect for the last row; 0 outside of `appendBuffered`. */
  #bufferBytesMax = 0;

  constructor(trees: StreamTrees, head: StreamHead, limits: CollectionLimits) {
    this.#trees = trees;
    this.#head = head;
    this.#limits = limits;
  }

  /** Appends an entry, whose ID must exceed the last one. A new row stores the common prefixes (stems) of values only once. */
  append(id: StreamId, source: FieldsAndValues, from: number, to: number): void {
    const head = this.#head;
    const { rows, sizes } = this.#trees;
    const writer = this.#writer.clear();
    const size = this.#size;
    const last = head.sizes.count - 1;
    if (last >= 0) this.#seekRow(last);
    if (last >= 0 && this.#fits(bytesOf(source, from, to))) {
      const hasOwnFields = !this.#hasFieldsOfRow(source, from, to);
      this.#addEntry(this.#first, id, { source, from, to, hasOwnFields });
      this.#extendRow();
    } else {
      writer.addFields(source, from, to);
      writer.addStems(source, from, to);
      size.clear();
      size.addFields(source, from, to);
      this.#addEntry(id, id, { source, from, to, hasOwnFields: false });
      rows.put(head.rows, id, writer);
      sizes.put(head.sizes, id, size.write());
    }
    this.#countAdded(id);
  }

  /**
   * Like `append`, and produces identical pages, but collects the entries of a row and writes them together. Until
   * `flush` nothing else may be done with the keyspace.
   */
  appendBuffered(id: StreamId, source: FieldsAndValues, count: number): void {
    const bytes = bytesOf(source, 0, count);
    const writer = this.#writer;
    const bytesMax = writer.end + bytes + (count + 1) * OVERHEAD_BYTES_MAX;
    if (count > 0 && bytesMax <= this.#bufferBytesMax && this.#fits(bytes)) {
      const hasOwnFields = !this.#hasFieldsOfRow(source, 0, count);
      this.#addEntry(this.#first, id, { source, from: 0, to: count, hasOwnFields });
      this.#countAdded(id);
      return;
    }
    this.flush();
    this.append(id, source, 0, count);
    this.#seekRow(this.#head.sizes.count - 1);
    writer.clear();
    // Stop buffering before the page outgrows an arena block. Scripts are charged for each write to a larger page, so
    // those writes must not be merged.
    const { at } = this.#trees.rows;
    this.#bufferBytesMax =
      NARROW_CONTENT_BYTES_MAX - OVERHEAD_BYTES_MAX - (at.leafEnd - at.leafStart);
  }

  /** Writes what `appendBuffered` has collected. */
  flush(): void {
    if (this.#bufferBytesMax > 0 && this.#writer.end > 0) this.#extendRow();
    this.discardBuffered();
  }

  discardBuffered(): void {
    this.#bufferBytesMax = 0;
  }

  /** Appends the writer's bytes to the current row. A size record has a fixed length, so updating it does not move the row. */
  #extendRow(): void {
    const { rows, sizes } = this.#trees;
    sizes.replace(this.#head.sizes, this.#size.write());
    rows.spliceValue(this.#head.rows, rows.at.valueEnd - rows.at.valueStart, 0, this.#writer);
  }

  /** Encodes an entry of the row that begins with `first`, and counts it. */
  #addEntry(first: StreamId, id: StreamId, content: EntryContent): void {
    this.#writer.addEntry(first, id, content);
    this.#size.addEntry(first, id, content);
  }

  #countAdded(id: StreamId): void {
    const head = this.#head;
    head.length += 1;
    head.added = addCounters(head.added, 1);
    head.lastId.copyOf(id);
    if (head.length === 1) head.firstId.copyOf(id);
  }

  /** Returns whether the entry existed. */
  delete(id: StreamId): boolean {
    const head = this.#head;
    const reader = this.#reader;
    const rank = this.rankOf(id);
    if (!this.find(id, rank, reader)) return false;
    const size = this.sizeAt(rank);
    if (size.entries === 1) {
      this.#removeRows(rank, 1);
    } else {
      this.#writer.clear().addDeleted(reader.first, id);
      this.#replaceInRow(rank, reader.offset, reader.endOffset);
      this.#countDeleted(rank, 1);
    }
    head.length -= 1;
    if (head.firstId.compare(id) === 0) this.#findFirst();
    if (head.maxDeletedId.compare(id) < 0) head.maxDeletedId.copyOf(id);
    return true;
  }

  /** The number of entries in these rows, and bounds on their IDs. It reads no row. */
  contentsOf({ rank, count }: RowRun): { entries: number; from: StreamId; to: StreamId } {
    const { at } = this.#trees.sizes;
    const [from, to] = [new StreamId(), new StreamId().copyOf(this.#head.lastId)];
    if (rank + count < this.#head.sizes.count) {
      this.sizeAt(rank + count);
      to.copy(at.buffer, at.keyStart).decrement();
    }
    let entries = 0;
    for (let row = rank + count - 1; row >= rank; row -= 1) entries += this.sizeAt(row).entries;
    return { entries, from: from.copy(at.buffer, at.keyStart), to };
  }

  /** Removes unreadable rows, whose entries then count as deleted. `runs` are in ascending order. */
  drop(runs: readonly RowRun[]): void {
    const head = this.#head;
    for (const run of runs.toReversed()) {
      const { entries, to } = this.contentsOf(run);
      head.length -= entries;
      if (head.maxDeletedId.compare(to) < 0) head.maxDeletedId.copyOf(to);
      this.#removeRows(run.rank, run.count);
    }
    this.#findFirst();
  }

  /** Removes the oldest entries and returns how many. */
  trim(to: StreamTrim): number {
    const head = this.#head;
    const { minId, lengthMax } = to;
    const before = head.length;
    let rank = 0;
    let isCut = false;
    while (rank < head.sizes.count) {
      if (minId === null && head.length <= lengthMax) break;
      const { entries } = this.sizeAt(rank);
      if (to.limit > 0 && before - head.length + entries > to.limit) break;
      isCut = minId === null ? head.length - entries < lengthMax : !this.#isBefore(rank, minId);
      if (isCut) break;
      head.length -= entries;
      rank += 1;
    }
    this.#removeRows(0, rank);
    if (isCut && !to.isApproximate) this.#trimFirstRow(to);
    if (head.length < before) this.#findFirst();
    return before - head.length;
  }

  /** Like `trim`, but removes only entries up to `lastId` that `mayRemove` accepts. That function must not change the keyspace. */
  trimEach(to: StreamTrim, lastId: StreamId, mayRemove: (id: StreamId) => boolean): number {
    const head = this.#head;
    const { minId, lengthMax } = to;
    const before = head.length;
    for (let rank = 0; rank < head.sizes.count;) {
      if (minId === null && head.length <= lengthMax) break;
      const { entries } = this.sizeAt(rank);
      const { at } = this.#trees.sizes;
      if (lastId.compareAt(at.buffer, at.keyStart) < 0) break;
      if (to.limit > 0 && before - head.length + entries > to.limit) break;
      const isLast =
        minId === null ? head.length - entries < lengthMax : !this.#isBefore(rank, minId);
      const removed = this.#trimRow(rank, to, (id) => id.compare(lastId) <= 0 && mayRemove(id));
      if (isLast) break;
      if (removed === entries) this.#removeRows(rank, 1);
      else rank += 1;
    }
    if (head.length < before) this.#findFirst();
    return before - head.length;
  }

  #trimRow(
    rank: number,
    { lengthMax, minId }: StreamTrim,
    mayRemove: (id: StreamId) => boolean,
  ): number {
    const head = this.#head;
    const reader = this.#reader;
    const writer = this.#writer.clear();
    this.openRow(rank, reader);
    const { buffer, valueStart } = this.#trees.rows.at;
    let end = 0;
    let removed = 0;
    while (reader.next()) {
      if (minId === null ? head.length - removed <= lengthMax : reader.id.compare(minId) >= 0)
        break;
      if (reader.isDeleted || !mayRemove(reader.id)) continue;
      writer.addUnchanged(buffer, valueStart + end, valueStart + reader.offset);
      writer.addDeleted(reader.first, reader.id);
      end = reader.endOffset;
      removed += 1;
    }
    if (removed === 0) return 0;
    this.#replaceInRow(rank, 0, end);
    this.#countDeleted(rank, removed);
    head.length -= removed;
    return removed;
  }

  /** The rank of the row that would hold this ID, or 0 if the ID precedes all rows. */
  rankOf(id: StreamId): number {
    const { sizes } = this.#trees;
    const last = this.#head.sizes.count - 1;
    if (last <= 0) return 0;
    // Most reads are for the newest entries.
    sizes.seek(this.#head.sizes, last);
    if (id.compareAt(sizes.at.buffer, sizes.at.keyStart) >= 0) return last;
    const isFirst = sizes.find(this.#head.sizes, id.buffer, id.start, id.end);
    return isFirst ? sizes.at.rank : Math.max(sizes.at.rank - 1, 0);
  }

  /** Moves `reader` to the entry in the row at `rank`, and returns whether it exists. */
  find(id: StreamId, rank: number, reader: RowReader): boolean {
    if (rank >= this.#head.rows.count) return false;
    this.openRow(rank, reader);
    reader.passBefore(id);
    while (reader.next()) {
      const order = reader.id.compare(id);
      if (order >= 0 && !reader.isDeleted) return order === 0;
    }
    return false;
  }

  openRow(rank: number, reader: RowReader): void {
    const { rows } = this.#trees;
    rows.seek(this.#head.rows, rank);
    const { buffer, keyStart, valueStart, valueEnd } = rows.at;
    reader.open(buffer, keyStart, valueStart, valueEnd);
  }

  /** The returned object is reused by the next call. */
  sizeAt(rank: number): RowSize {
    const { sizes } = this.#trees;
    sizes.seek(this.#head.sizes, rank);
    return this.#size.read(sizes.at.buffer, sizes.at.valueStart);
  }

  /** Moves the cursors of both trees to a row, and reads its size and first ID. */
  #seekRow(rank: number): void {
    const { rows, sizes } = this.#trees;
    this.sizeAt(rank);
    this.#first.copy(sizes.at.buffer, sizes.at.keyStart);
    rows.seek(this.#head.rows, rank);
  }

  /** Whether an entry of this size fits in the current row. */
  #fits(bytes: number): boolean {
    const { streamNodeBytesMax, streamNodeEntriesMax } = this.#limits;
    const size = this.#size;
    const bytesMax = streamNodeBytesMax === 0 ? ROW_BYTES_MAX : streamNodeBytesMax;
    if (size.listpackBytes + bytes >= Math.min(bytesMax, ROW_BYTES_MAX)) return false;
    return streamNodeEntriesMax === 0 || size.entries + size.deleted < streamNodeEntriesMax;
  }

  /** Whether the entry has the current row's field names. If so, it also gives the row's stems to the writer. */
  #hasFieldsOfRow(source: FieldsAndValues, from: number, to: number): boolean {
    const { buffer, valueStart } = this.#trees.rows.at;
    if (lengthAt(buffer, valueStart) !== (to - from) / 2) return false;
    let at = startAt(buffer, valueStart);
    for (let place = from; place < to; place += 2) {
      const start = startAt(buffer, at);
      const end = start + lengthAt(buffer, at);
      const { starts, ends } = source;
      if (compareBytes(buffer, start, end, source.buffer, starts[place], ends[place]) !== 0) {
        return false;
      }
      at = end;
    }
    this.#writer.useStems(buffer, at);
    return true;
  }

  /** Whether all entries of a row, including deleted ones, precede the ID. */
  #isBefore(rank: number, id: StreamId): boolean {
    const { sizes } = this.#trees;
    if (this.#size.deleted === 0 && rank + 1 < this.#head.sizes.count) {
      sizes.seek(this.#head.sizes, rank + 1);
      if (id.compareAt(sizes.at.buffer, sizes.at.keyStart) >= 0) return true;
    }
    const reader = this.#reader;
    this.openRow(rank, reader);
    reader.passBefore(id);
    if (!reader.next()) return true;
    // The last entry decides, because after XSETID an entry may follow deleted ones with higher IDs.
    while (reader.next());
    return reader.id.compare(id) < 0;
  }

  #removeRows(rank: number, count: number): void {
    const { rows, sizes } = this.#trees;
    rows.remove(this.#head.rows, rank, count);
    sizes.remove(this.#head.sizes, rank, count);
  }

  /** Marks leading entries of the first row as deleted, for a trim that ends inside that row. */
  #trimFirstRow({ lengthMax, minId }: StreamTrim): void {
    const head = this.#head;
    const reader = this.#reader;
    const writer = this.#writer.clear();
    this.openRow(0, reader);
    // Trimming by ID also stops at a deleted entry, so those are skipped only when trimming by length.
    if (minId === null) reader.passDeleted();
    const start = reader.endOffset;
    let end = start;
    let deleted = 0;
    while (reader.next()) {
      const stays =
        minId === null ? head.length - deleted <= lengthMax : reader.id.compare(minId) >= 0;
      if (stays) break;
      writer.addDeleted(reader.first, reader.id);
      if (!reader.isDeleted) deleted += 1;
      end = reader.endOffset;
    }
    if (deleted === 0) return;
    this.#replaceInRow(0, start, end);
    this.#countDeleted(0, deleted);
    head.length -= deleted;
  }

  /** Replaces the row's bytes from `start` to `end` with the writer's. */
  #replaceInRow(rank: number, start: number, end: number): void {
    const { rows } = this.#trees;
    rows.seek(this.#head.rows, rank);
    rows.spliceValue(this.#head.rows, start, end - start, this.#writer);
  }

  #countDeleted(rank: number, count: number): void {
    const size = this.sizeAt(rank);
    size.entries -= count;
    size.deleted += count;
    this.#trees.sizes.replace(this.#head.sizes, size.write());
  }

  #findFirst(): void {
    const head = this.#head;
    const reader = this.#reader;
    head.firstId.toFirst();
    for (let rank = 0; head.length > 0 && rank < head.rows.count; rank += 1) {
      this.openRow(rank, reader);
      reader.passDeleted();
      if (reader.next()) {
        head.firstId.copyOf(reader.id);
        return;
      }
    }
  }
}

export function bytesOf({ starts, ends }: FieldsAndValues, from: number, to: number): number {
  let bytes = 0;
  for (let place = from; place < to; place += 1) bytes += ends[place] - starts[place];
  return bytes;
}
