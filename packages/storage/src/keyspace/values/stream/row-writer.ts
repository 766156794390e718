/**
 * Encodes parts of a stream row (a run of consecutive entries, see `stream-row.ts`) into a scratch buffer, from which
 * they are copied into the stream's tree.
 */
import { copyBytes } from "../../entries/copy-bytes.ts";
import type { ByteRange } from "../../entries/ports.ts";
import { startsWith } from "../../pages/byte-order.ts";
import { digitsMark, packDigits, packStemmed, stemBytes, stemmedMark } from "../../pages/digits.ts";
import {
  DIGITS_MARKED_BYTES,
  DIGITS_MARK_MIN,
  prefixBytes,
  writePrefix,
} from "../../pages/prefixed.ts";
import { STREAM_ID_BYTES, STREAM_ID_HALF_BYTES, type StreamId } from "./stream-id.ts";
import {
  KIND_DELETED,
  KIND_OWN,
  KIND_SHARED,
  KIND_STEP,
  STEMS_MARK,
  TIME_STEP,
} from "./stream-row.ts";
import {
  INTEGER_TEXT_BYTES_MAX,
  isCanonicalInteger,
  smallIntegerAt,
} from "../canonical-integer.ts";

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

export const ROW_SIZE_BYTES = 12;

/**
 * The counters of a stream row (a run of consecutive entries), which allow trimming and counting without reading the row.
 *
 *   | entries u32 | deleted ones u32 | bytes u32 |
 *
 * The bytes are those that Redis' listpack of the same entries would take, without the two counts. That size decides when the next
 * row begins.
 */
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

  addEntry(first: StreamId, id: StreamId, { source, from, to, hasOwnFields }: EntryContent): void {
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
      : listpackIntegerBytes(smallIntegerAt(buffer, start, end));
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
