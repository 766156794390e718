/**
 * Encodes parts of a stream row (a run of consecutive entries, see `stream-row.ts`) into a scratch buffer, from which
 * they are copied into the stream's tree.
 */
import { copyBytes } from "../../entries/copy-bytes.ts";
import type { ByteRange } from "../../entries/ports.ts";
import { startsWith } from "../../pages/byte-order.ts";
import { digitsMark, packDigits } from "../../pages/digits.ts";
import {
  DIGITS_MARKED_BYTES,
  DIGITS_MARK_MIN,
  prefixBytes,
  writePrefix,
} from "../../pages/prefixed.ts";
import { packStemmed, stemBytes, stemmedMark } from "../../pages/stemmed-digits.ts";
import { STREAM_ID_BYTES, STREAM_ID_HALF_BYTES, type StreamId } from "./stream-id.ts";
import {
  KIND_DELETED,
  KIND_OWN,
  KIND_SHARED,
  KIND_STEP,
  STEMS_MARK,
  TIME_STEP,
} from "./stream-row.ts";

/** Alternating fields and values as ranges of one buffer, such as a command's arguments. */
export interface FieldsAndValues {
  readonly buffer: Uint8Array;
  readonly starts: ArrayLike<number>;
  readonly ends: ArrayLike<number>;
}

const NO_BYTES = new Uint8Array(0);
const ROOM_BYTES = 4096;
/** `clear` releases a buffer that has grown beyond this. */
const ROOM_BYTES_KEPT = 1024 * 1024;
const LONGEST_PREFIX_BYTES = 5;

export class RowWriter implements ByteRange {
  buffer: Buffer = Buffer.allocUnsafeSlow(ROOM_BYTES);
  readonly start = 0;
  end = 0;
  /**
   * The offset of the row's stems, or 0 if it has none. A stem is a prefix that a field's values share, stored once per
   * row.
   */
  #stems = 0;
  #stemsBuffer: Uint8Array = NO_BYTES;

  clear(): this {
    this.end = 0;
    this.#stems = 0;
    if (this.buffer.length > ROOM_BYTES_KEPT) this.buffer = Buffer.allocUnsafeSlow(ROOM_BYTES);
    return this;
  }

  /** Writes the field names that start a row. `from` and `to` are indexes into `source`. */
  addFields(source: FieldsAndValues, from: number, to: number): void {
    this.#addCount((to - from) / 2);
    for (let place = from; place < to; place += 2) this.#addString(source, place);
  }

  /** Writes the stems of the values after the field names, unless no value has one. */
  addStems(source: FieldsAndValues, from: number, to: number): void {
    const mark = this.end;
    let allBytes = 0;
    this.#makeRoom(1);
    this.buffer[this.end++] = STEMS_MARK;
    for (let place = from + 1; place < to; place += 2) {
      const start = source.starts[place];
      const end = source.ends[place];
      const found = stemBytes(source.buffer, start, end);
      const length = found > 0 && stemmedMark(source.buffer, start + found, end) !== 0 ? found : 0;
      this.#addBytes(source.buffer, start, start + length);
      allBytes += length;
    }
    if (allBytes === 0) this.end = mark;
    else this.useStems(this.buffer, mark);
  }

  /** Selects the stems for the next entry from a row whose field names end at `at`. */
  useStems(buffer: Uint8Array, at: number): void {
    this.#stemsBuffer = buffer;
    this.#stems = buffer[at] === STEMS_MARK ? at + 1 : 0;
  }

  /** Writes an entry of the row whose first ID is `first`. */
  addEntry(first: StreamId, id: StreamId, { source, from, to, hasOwnFields }: EntryContent): void {
    this.#addHead(hasOwnFields ? KIND_OWN : KIND_SHARED, first, id);
    if (hasOwnFields) this.#addCount((to - from) / 2);
    let stem = hasOwnFields ? 0 : this.#stems;
    for (let place = from; place < to; place += 2) {
      if (hasOwnFields) this.#addString(source, place);
      if (stem === 0 || !this.#addStemmed(source, place + 1, stem))
        this.#addValue(source, place + 1);
      if (stem !== 0) stem += 1 + this.#stemsBuffer[stem];
    }
    // Drop the reference, because the buffer may belong to the keyspace.
    this.#stemsBuffer = NO_BYTES;
    this.#stems = 0;
  }

  addDeleted(first: StreamId, id: StreamId): void {
    this.#addHead(KIND_DELETED, first, id);
  }

  /** Copies bytes of an existing row. */
  addUnchanged(buffer: Uint8Array, start: number, end: number): void {
    this.#makeRoom(end - start);
    copyBytes(buffer, start, end, this.buffer, this.end);
    this.end += end - start;
  }

  #addHead(kind: number, first: StreamId, id: StreamId): void {
    this.#makeRoom(1 + STREAM_ID_BYTES);
    const bytes = id.buffer;
    let time = STREAM_ID_HALF_BYTES - id.timeBytesBeside(first);
    let number = STREAM_ID_BYTES - id.numberBytes;
    const { buffer } = this;
    buffer[this.end] =
      kind * KIND_STEP + (STREAM_ID_HALF_BYTES - time) * TIME_STEP + STREAM_ID_BYTES - number;
    this.end += 1;
    for (; time < STREAM_ID_HALF_BYTES; time += 1) buffer[this.end++] = bytes[time];
    for (; number < STREAM_ID_BYTES; number += 1) buffer[this.end++] = bytes[number];
  }

  #addCount(count: number): void {
    this.#makeRoom(LONGEST_PREFIX_BYTES);
    this.end = writePrefix(this.buffer, this.end, count);
  }

  #addString({ buffer, starts, ends }: FieldsAndValues, place: number): void {
    this.#addBytes(buffer, starts[place], ends[place]);
  }

  #addBytes(buffer: Uint8Array, start: number, end: number): void {
    this.#makeRoom(prefixBytes(end - start) + end - start);
    const at = writePrefix(this.buffer, this.end, end - start);
    copyBytes(buffer, start, end, this.buffer, at);
    this.end = at + end - start;
  }

  /** Packs the value if it is a short digit string. */
  #addValue(source: FieldsAndValues, place: number): void {
    const { buffer, starts, ends } = source;
    const mark = digitsMark(buffer, starts[place], ends[place]);
    if (mark === 0) {
      this.#addString(source, place);
      return;
    }
    const at = this.#addMark(mark);
    packDigits(buffer, starts[place], ends[place], this.buffer, at, this.end);
  }

  /** Returns false unless the value is this stem followed by digits. */
  #addStemmed({ buffer, starts, ends }: FieldsAndValues, place: number, stem: number): boolean {
    const stems = this.#stemsBuffer;
    const start = starts[place];
    const end = ends[place];
    const digits = start + stems[stem];
    if (digits === start || digits >= end) return false;
    if (!startsWith(buffer, start, stems, stem + 1, stem + 1 + stems[stem])) return false;
    const mark = stemmedMark(buffer, digits, end);
    if (mark === 0) return false;
    const at = this.#addMark(mark);
    packStemmed(buffer, digits, end, this.buffer, at, this.end);
    return true;
  }

  /** Writes a mark (the prefix byte of packed digits), reserves space for the digits and returns their offset. */
  #addMark(mark: number): number {
    const packed = DIGITS_MARKED_BYTES[mark - DIGITS_MARK_MIN];
    this.#makeRoom(1 + packed);
    const at = this.end + 1;
    this.buffer[this.end] = mark;
    this.end = at + packed;
    return at;
  }

  #makeRoom(added: number): void {
    const needed = this.end + added;
    if (needed <= this.buffer.length) return;
    const longer = Buffer.allocUnsafeSlow(Math.max(needed, 2 * this.buffer.length));
    this.buffer.copy(longer, 0, 0, this.end);
    this.buffer = longer;
  }
}

export interface EntryContent {
  readonly source: FieldsAndValues;
  /** Indexes into `source`. */
  readonly from: number;
  readonly to: number;
  /** Whether the entry's field names differ from the row's. */
  readonly hasOwnFields: boolean;
}
