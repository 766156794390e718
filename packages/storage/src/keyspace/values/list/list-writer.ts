/**
 * Pushes any number of elements onto one end of a list in batches: call `begin`, `bulkRange` for each element, and `end`. Only the first
 * element may point into the keyspace's memory.
 */
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import type { Row } from "../../pages/row-tree.ts";
import { ElementRow } from "./element-row.ts";

export type ListSide = "start" | "end";

/** The part of `Lists` that the writer needs. */
export interface ListEnds {
  make(key: ByteRange, row: Row, nowMs: number): EntryRef;
  add(ref: EntryRef, side: ListSide, row: Row): EntryRef;
  /**
   * Gives the batch `row` this list's stem, the prefix that its elements share (stemmed-digits.ts). `ref` is 0 for a
   * list that does not exist yet.
   */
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
