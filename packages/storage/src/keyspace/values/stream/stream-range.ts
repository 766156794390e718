/** Reads the entries between two ids, in either direction. Valid until the stream changes. */
import type { StreamHead } from "./stream-head.ts";
import { StreamId } from "./stream-id.ts";
import { RowReader } from "./stream-row.ts";
import type { StreamRows } from "./stream-rows.ts";
import type { StreamTrees } from "./stream-trees.ts";

/**
 * An entry's position: the rank of its row (a run of consecutive entries) and its offset there. Valid until an entry is
 * deleted.
 */
export interface EntryPlace {
  readonly rank: number;
  readonly offset: number;
}

export class StreamRange {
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
