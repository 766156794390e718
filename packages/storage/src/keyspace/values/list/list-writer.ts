/**
 * Adds any number of elements at an end of a list, as many at a time as fit a page: begin, hand them over one by one, end. What
 * is handed over first may lie in the keyspace, what follows may not.
 */
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import type { Row } from "../../pages/row-tree.ts";
import { ElementRow } from "./element-row.ts";

export type ListSide = "start" | "end";

/** What it needs of the room of lists. */
export interface ListEnds {
  make(key: ByteRange, row: Row, nowMs: number): EntryRef;
  add(ref: EntryRef, side: ListSide, row: Row): EntryRef;
  /** Lets the row take elements for this list; 0: for one that is to be made. */
  prepare(row: ElementRow, ref: EntryRef): ElementRow;
}

export class ListWriter {
  readonly #lists: ListEnds;
  readonly #row: ElementRow = new ElementRow();
  #side: ListSide = "end";
  #ref: EntryRef = 0;
  #key: ByteRange | null = null;
  #nowMs = 0;

  constructor(lists: ListEnds) {
    this.#lists = lists;
  }

  /** Adds to a list that is there. */
  begin(ref: EntryRef, side: ListSide): this {
    this.#ref = ref;
    this.#side = side;
    this.#lists.prepare(this.#row, ref).clear(side);
    return this;
  }

  /** Makes a new list, in the place of whatever the key has. Without elements nothing is changed. */
  beginNew(key: ByteRange, side: ListSide, nowMs: number): this {
    this.#key = key;
    this.#nowMs = nowMs;
    return this.begin(0, side);
  }

  /** Adds one. Named so that it can be read into (`ElementSink`). */
  bulkRange(buffer: Uint8Array, start: number, end: number): void {
    if (this.#row.take(buffer, start, end)) return;
    this.#flush();
    this.#row.take(buffer, start, end);
  }

  /** The list, or 0 when there is none. */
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
