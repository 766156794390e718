/**
 * Streams, with their consumer groups. One stream is open at a time: `open` or `make` loads its metadata into `head`, and `close` writes it
 * back after a change.
 */
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import { TreeCursor } from "../../pages/tree-walk.ts";
import type { CollectionEntries } from "../collection-entries.ts";
import { repairStaleStreams, StreamTrees } from "./stream-trees.ts";
import { StreamGroup } from "./stream-group.ts";
import { STREAM_HEAD_BYTES, STREAM_TYPE_BYTE, StreamHead } from "./stream-head.ts";
import { STREAM_ID_BYTES, StreamId } from "./stream-id.ts";
import { StreamRows } from "./stream-rows.ts";
import { IdempotentIds } from "./idempotent-ids.ts";
import { RowReader } from "./stream-row.ts";

export class Streams {
  readonly paged: StreamTrees;
  readonly head: StreamHead = new StreamHead();
  readonly rows: StreamRows;
  readonly range: StreamRange;
  readonly group: StreamGroup;
  readonly idempotentIds: IdempotentIds;
  readonly #entries: CollectionEntries;
  constructor(entries: CollectionEntries) {
    this.#entries = entries;
    this.paged = new StreamTrees(entries);
    this.rows = new StreamRows(this.paged, this.head, entries.limits);
    this.range = new StreamRange(this.paged, this.head, this.rows);
    this.idempotentIds = new IdempotentIds(this.paged.idempotentIds, this.head.idempotentIds);
    this.group = new StreamGroup(this.paged, this.head);
  }

  open(ref: EntryRef): void {
    this.head.read(this.#entries.live, ref);
  }

  /** Creates and opens an empty stream. */
  make(key: ByteRange, nowMs: number): void {
    // A command that threw may have left buffered entries.
    this.rows.discardBuffered();
    this.head.clear();
    this.head.ref = this.#entries.make(key, STREAM_TYPE_BYTE, STREAM_HEAD_BYTES, nowMs);
    this.close();
  }

  close(): void {
    this.head.write(this.#entries.live);
  }

  /** Tries to repair streams after a restore failed validation (stream-trees.ts). Returns false if that does not help. */
  repairStale(): boolean {
    return repairStaleStreams(this.#entries, this.paged);
  }

  has(id: StreamId): boolean {
    return this.rows.find(id, this.rows.rankOf(id), this.range.entry);
  }

  /** Copies the highest remaining ID into `id`. Returns false if the stream is empty. */
  readLastId(id: StreamId): boolean {
    if (this.head.length === 0) return false;
    this.range.openBackwards(this.head.lastId);
    this.range.previous();
    id.copyOf(this.range.entry.id);
    return true;
  }

  /** Nodes of the radix tree that Redis would have for these entries. */
  countRadixNodes(): number {
    const nodes = new RadixNodes();
    const { shape } = this.paged.sizes;
    const cursor = new TreeCursor(this.#entries.pages, shape, this.head.sizes);
    for (cursor.toRank(0); cursor.isAtElement; cursor.next()) {
      nodes.add(cursor.at.buffer, cursor.at.keyStart);
    }
    return nodes.total();
  }
}

/**
 * Counts the nodes that a Redis radix tree would have for sorted IDs: one per key, one per branching point, and one per
 * compressed run of bytes in between.
 */
class RadixNodes {
  readonly #before = new Uint8Array(STREAM_ID_BYTES);
  /** The depths of the branching points on the path to the latest key, from the root down. */
  readonly #partings: number[] = [];
  #count = 0;

  add(buffer: Uint8Array, start: number): void {
    if (this.#count > 0) {
      let parting = 0;
      while (buffer[start + parting] === this.#before[parting]) parting += 1;
      const below = this.#close(parting);
      if (this.#partings.at(-1) !== parting) {
        this.#partings.push(parting);
        this.#count += 1;
      }
      this.#addBetween(parting, below);
    }
    this.#count += 1;
    this.#before.set(buffer.subarray(start, start + STREAM_ID_BYTES));
  }

  /** Call this once, after the last key. */
  total(): number {
    if (this.#count === 0) return 1;
    this.#addBetween(-1, this.#close(-1));
    return this.#count;
  }

  /** Pops the branching points below this depth. Returns the shallowest of them, or the key length if there is none. */
  #close(parting: number): number {
    let below = STREAM_ID_BYTES;
    while ((this.#partings.at(-1) ?? -1) > parting) {
      const last = this.#partings.pop()!;
      this.#addBetween(last, below);
      below = last;
    }
    return below;
  }

  #addBetween(above: number, below: number): void {
    if (below - above > 1) this.#count += 1;
  }
}

/**
 * An entry's position: the rank of its row (a run of consecutive entries) and its offset there. Valid until an entry is
 * deleted.
 */
export interface EntryPlace {
  readonly rank: number;
  readonly offset: number;
}

/** Reads the entries between two ids, in either direction. Valid until the stream changes. */
class StreamRange {
  /** The current entry. */
  readonly entry: RowReader = new RowReader();
  readonly #trees: StreamTrees;
  readonly #head: StreamHead;
  readonly #rows: StreamRows;
  readonly #from: StreamId = new StreamId();
  readonly #to: StreamId = new StreamId();
  #rank = 0;
  #isOpen = false;
  /** The offsets of the row's unread entries when reading backwards. */
  readonly #offsets: number[] = [];

  constructor(trees: StreamTrees, head: StreamHead, rows: StreamRows) {
    this.#trees = trees;
    this.#head = head;
    this.#rows = rows;
  }

  /** Counts the entries in an inclusive range of IDs, up to `most`. */
  count(from: StreamId, to: StreamId, most: number): number {
    const head = this.#head;
    if (head.length === 0 || from.compare(to) > 0) return 0;
    const isAll = from.compare(head.firstId) <= 0 && to.compare(head.lastId) >= 0;
    if (isAll) return Math.min(head.length, most);
    let total = 0;
    for (let rank = this.#rows.rankOf(from); rank < head.sizes.count && total < most; rank += 1) {
      const { entries } = this.#rows.sizeAt(rank);
      const { at } = this.#trees.sizes;
      if (to.compareAt(at.buffer, at.keyStart) < 0) break;
      const isBegun = from.compareAt(at.buffer, at.keyStart) > 0;
      total +=
        isBegun || !this.#endsBefore(rank, to)
          ? this.#countInRow(rank, from, to, most - total)
          : entries;
    }
    return Math.min(total, most);
  }

  /** Moves to before the first entry at or after `from`. */
  openForwards(from: StreamId): void {
    this.#from.copyOf(from);
    this.#rank = this.#rows.rankOf(from);
    this.#isOpen = false;
  }

  /** The position of the current entry. */
  get place(): EntryPlace {
    return { rank: this.#rank, offset: this.entry.offset };
  }

  /** Moves to before the entry at a saved position. */
  openAt({ rank, offset }: EntryPlace): void {
    this.#from.toFirst();
    this.#rank = rank;
    this.#rows.openRow(rank, this.entry);
    this.entry.passTo(offset);
    this.#isOpen = true;
  }

  /** Advances to the next entry. Returns false at the end. */
  next(): boolean {
    const { entry } = this;
    while (this.#rank < this.#head.rows.count) {
      if (!this.#isOpen) {
        this.#rows.openRow(this.#rank, entry);
        entry.passBefore(this.#from);
        this.#isOpen = true;
      }
      while (entry.next()) {
        if (!entry.isDeleted && entry.id.compare(this.#from) >= 0) return true;
      }
      this.#rank += 1;
      this.#isOpen = false;
    }
    return false;
  }

  /** Moves to after the last entry at or before `to`. */
  openBackwards(to: StreamId): void {
    this.#to.copyOf(to);
    this.#rank = this.#rows.rankOf(to);
    this.#readOffsets();
  }

  /** Moves to the previous entry, which must exist. */
  previous(): void {
    while (this.#offsets.length === 0) {
      this.#rank -= 1;
      this.#readOffsets();
    }
    this.entry.standAt(this.#offsets.pop()!);
  }

  #readOffsets(): void {
    const { entry } = this;
    const offsets = this.#offsets;
    offsets.length = 0;
    this.#rows.openRow(this.#rank, entry);
    entry.collectOffsets(offsets);
    for (; offsets.length > 0; offsets.pop()) {
      entry.standAt(offsets.at(-1)!);
      if (entry.id.compare(this.#to) <= 0) break;
    }
  }

  /** Whether the whole row is at or before `to`, judging by the next row's first ID or the stream's last ID. */
  #endsBefore(rank: number, to: StreamId): boolean {
    const { sizes } = this.#trees;
    if (rank + 1 === this.#head.sizes.count) return to.compare(this.#head.lastId) >= 0;
    sizes.seek(this.#head.sizes, rank + 1);
    return to.compareAt(sizes.at.buffer, sizes.at.keyStart) >= 0;
  }

  #countInRow(rank: number, from: StreamId, to: StreamId, most: number): number {
    const { entry } = this;
    let count = 0;
    this.#rows.openRow(rank, entry);
    entry.passBefore(from);
    while (count < most && entry.next()) {
      if (entry.isDeleted || entry.id.compare(from) < 0) continue;
      if (entry.id.compare(to) > 0) break;
      count += 1;
    }
    return count;
  }
}
