/**
 * The counters of a stream row (a run of consecutive entries), which allow trimming and counting without reading the row.
 *
 *   | entries u32 | deleted ones u32 | bytes u32 |
 *
 * The bytes are those that Redis' listpack of the same entries would take, without the two counts. That size decides when the next
 * row begins.
 */
import type { ByteRange } from "../../entries/ports.ts";
import { INTEGER_TEXT_BYTES_MAX, isCanonicalInteger } from "../canonical-integer.ts";
import type { FieldsAndValues } from "./row-writer.ts";
import { STREAM_ID_HALF_BYTES, type StreamId } from "./stream-id.ts";

export const ROW_SIZE_BYTES = 12;

export class RowSize implements ByteRange {
  readonly buffer: Buffer = Buffer.alloc(ROW_SIZE_BYTES);
  readonly start = 0;
  readonly end: number = ROW_SIZE_BYTES;
  entries = 0;
  deleted = 0;
  #bytes = 0;

  clear(): void {
    this.entries = 0;
    this.deleted = 0;
    this.#bytes = LISTPACK_EMPTY_BYTES;
  }

  read(buffer: Buffer, at: number): this {
    this.entries = buffer.readUInt32LE(at);
    this.deleted = buffer.readUInt32LE(at + 4);
    this.#bytes = buffer.readUInt32LE(at + 8);
    return this;
  }

  /** Serializes the fields into `buffer`. */
  write(): this {
    this.buffer.writeUInt32LE(this.entries, 0);
    this.buffer.writeUInt32LE(this.deleted, 4);
    this.buffer.writeUInt32LE(this.#bytes, 8);
    return this;
  }

  get listpackBytes(): number {
    return this.#bytes + listpackIntegerBytes(this.entries) + listpackIntegerBytes(this.deleted);
  }

  /** Accounts for the field names that start a row, and for their terminator. */
  addFields(source: FieldsAndValues, from: number, to: number): void {
    this.#bytes += listpackIntegerBytes((to - from) / 2) + listpackIntegerBytes(0);
    for (let place = from; place < to; place += 2) this.#addString(source, place);
  }

  addEntry(
    first: StreamId,
    id: StreamId,
    source: FieldsAndValues,
    { from, to, hasOwnFields }: { from: number; to: number; hasOwnFields: boolean },
  ): void {
    const fields = (to - from) / 2;
    this.entries += 1;
    this.#bytes +=
      listpackIntegerBytes(0) +
      listpackIntegerBytes(id.distanceFrom(first, 0)) +
      listpackIntegerBytes(id.distanceFrom(first, STREAM_ID_HALF_BYTES)) +
      listpackIntegerBytes(hasOwnFields ? 2 * fields + 4 : fields + 3);
    if (hasOwnFields) this.#bytes += listpackIntegerBytes(fields);
    for (let place = from; place < to; place += 2) {
      if (hasOwnFields) this.#addString(source, place);
      this.#addString(source, place + 1);
    }
  }

  #addString({ buffer, starts, ends }: FieldsAndValues, place: number): void {
    this.#bytes += listpackStringBytes(buffer, starts[place], ends[place]);
  }
}

/** Bytes of a listpack without elements. */
const LISTPACK_EMPTY_BYTES = 7;

const TINY_MAX = 127;
const INTEGER_BYTES_MAX = 9;
/** Longer integers always take the widest encoding. */
const DIGITS_COUNTED = 11;
/** The longest strings with a length header of one and of two bytes. */
const SHORT_MAX = 63;
const MIDDLE_MAX = 4095;

/**
 * Computes the size of an element in a Redis listpack. Redis starts a new stream node by that size, and approximate trimming makes the node
 * boundaries visible to clients.
 */
function listpackIntegerBytes(value: number): number {
  return integerBytes(value) + 1;
}

function listpackStringBytes(buffer: Uint8Array, start: number, end: number): number {
  const length = end - start;
  if (length <= INTEGER_TEXT_BYTES_MAX && isCanonicalInteger(buffer, start, end)) {
    return length > DIGITS_COUNTED
      ? INTEGER_BYTES_MAX + 1
      : listpackIntegerBytes(readInteger(buffer, start, end));
  }
  const front = length <= SHORT_MAX ? 1 : length <= MIDDLE_MAX ? 2 : 5;
  const element = front + length;
  return element + backLengthBytes(element);
}

/** The size of the trailing length (backlen) of an element. */
function backLengthBytes(element: number): number {
  if (element <= 127) return 1;
  if (element <= 16_382) return 2;
  if (element <= 2_097_150) return 3;
  return element <= 268_435_454 ? 4 : 5;
}

function integerBytes(value: number): number {
  if (value >= 0 && value <= TINY_MAX) return 1;
  const size = value < 0 ? -value - 1 : value;
  if (size <= 0xfff) return 2;
  if (size <= 0x7fff) return 3;
  if (size <= 0x7fffff) return 4;
  return size <= 0x7fffffff ? 5 : INTEGER_BYTES_MAX;
}

function readInteger(buffer: Uint8Array, start: number, end: number): number {
  const isNegative = buffer[start] === 0x2d;
  let value = 0;
  for (let at = isNegative ? start + 1 : start; at < end; at += 1) {
    value = value * 10 + buffer[at] - 0x30;
  }
  return isNegative ? -value : value;
}
