/** Writes what a row of a stream consists of (see `stream-row.ts`) into memory of its own, from where it goes into a page. */
import { copyBytes } from "../entries/copy-bytes.ts";
import type { ByteRange } from "../entries/ports.ts";
import { digitsMark, packDigits } from "../pages/digits.ts";
import {
  DIGITS_MARKED_BYTES,
  DIGITS_MARK_MIN,
  prefixBytes,
  writePrefix,
} from "../pages/prefixed.ts";
import { STREAM_ID_BYTES, STREAM_ID_HALF_BYTES, type StreamId } from "./stream-id.ts";
import { KIND_DELETED, KIND_OWN, KIND_SHARED, KIND_STEP, TIME_STEP } from "./stream-row.ts";

/** Fields and values by turns, as ranges of one buffer: the arguments of a command from some place on. */
export interface FieldsAndValues {
  readonly buffer: Uint8Array;
  readonly starts: ArrayLike<number>;
  readonly ends: ArrayLike<number>;
}

const ROOM_BYTES = 4096;
/** More than this is given back after use. */
const ROOM_BYTES_KEPT = 1024 * 1024;
const LONGEST_PREFIX_BYTES = 5;

export class RowWriter implements ByteRange {
  buffer: Buffer = Buffer.allocUnsafeSlow(ROOM_BYTES);
  readonly start = 0;
  end = 0;

  clear(): this {
    this.end = 0;
    if (this.buffer.length > ROOM_BYTES_KEPT) this.buffer = Buffer.allocUnsafeSlow(ROOM_BYTES);
    return this;
  }

  /** The fields with which a row begins. `from` and `to` are places of `source`. */
  addFields(source: FieldsAndValues, from: number, to: number): void {
    this.#addCount((to - from) / 2);
    for (let place = from; place < to; place += 2) this.#addString(source, place);
  }

  /** An entry of the row that begins with the id `first`. */
  addEntry(first: StreamId, id: StreamId, { source, from, to, hasOwnFields }: EntryContent): void {
    this.#addHead(hasOwnFields ? KIND_OWN : KIND_SHARED, first, id);
    if (hasOwnFields) this.#addCount((to - from) / 2);
    for (let place = from; place < to; place += 2) {
      if (hasOwnFields) this.#addString(source, place);
      this.#addValue(source, place + 1);
    }
  }

  addDeleted(first: StreamId, id: StreamId): void {
    this.#addHead(KIND_DELETED, first, id);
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
    const start = starts[place];
    const end = ends[place];
    this.#makeRoom(prefixBytes(end - start) + end - start);
    const at = writePrefix(this.buffer, this.end, end - start);
    copyBytes(buffer, start, end, this.buffer, at);
    this.end = at + end - start;
  }

  /** Packed, when it is a short text of digits. */
  #addValue(source: FieldsAndValues, place: number): void {
    const { buffer, starts, ends } = source;
    const mark = digitsMark(buffer, starts[place], ends[place]);
    if (mark === 0) {
      this.#addString(source, place);
      return;
    }
    const packed = DIGITS_MARKED_BYTES[mark - DIGITS_MARK_MIN];
    this.#makeRoom(1 + packed);
    const at = this.end + 1;
    this.buffer[this.end] = mark;
    this.end = at + packed;
    packDigits(buffer, starts[place], ends[place], this.buffer, at, this.end);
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
  /** Places of `source`. */
  readonly from: number;
  readonly to: number;
  /** Whether its fields are others than those of the row. */
  readonly hasOwnFields: boolean;
}
