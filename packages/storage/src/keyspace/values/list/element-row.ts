/** A batch of list elements, copied into their stored form: length-prefixed, with digit strings packed. */
import { copyBytes } from "../../entries/copy-bytes.ts";
import { startsWith } from "../../pages/byte-order.ts";
import { digitsMark, packDigits } from "../../pages/digits.ts";
import { packStemmed, STEM_BYTES_MAX, stemmedMark } from "../../pages/stemmed-digits.ts";
import {
  DIGITS_MARK_MIN,
  DIGITS_MARKED_BYTES,
  prefixBytes,
  writePrefix,
} from "../../pages/prefixed.ts";
import type { Row } from "../../pages/row-tree.ts";

/** A row of this size fits in any leaf. */
export const ROW_BYTES_MAX = 1024;

export class ElementRow implements Row {
  buffer: Buffer = Buffer.allocUnsafeSlow(ROW_BYTES_MAX);
  start = 0;
  end = 0;
  count = 0;
  readonly #usual: Buffer = this.buffer;
  #side: "start" | "end" = "end";
  /**
   * The stem of the destination list: a prefix that its elements share and that is stored only once
   * (stemmed-digits.ts).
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
