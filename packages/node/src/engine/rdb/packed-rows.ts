/**
 * Reads Redis's compact encodings of small collections: listpacks (7.0 and later), ziplists (earlier), intsets and
 * zipmaps. Each yields its elements as strings, including integers.
 */
import { RdbValueError, INTEGER_BYTES_MAX, writeInteger } from "./value-input.ts";
import { ValueOutput } from "./value-output.ts";

const LISTPACK_HEADER_BYTES = 6;
const COUNT_UNKNOWN = 0xffff;
const END = 0xff;

/** Builds a listpack of strings and integers.  */
export class ListpackOutput {
  readonly #output: ValueOutput = new ValueOutput();
  #count = 0;

  constructor() {
    this.#output.raw(Buffer.alloc(LISTPACK_HEADER_BYTES));
  }

  string(bytes: Uint8Array, start: number, end: number): void {
    const length = end - start;
    if (length < 64) this.#output.byte(0x80 | length);
    else if (length < 4096) this.#output.raw(Buffer.of(0xe0 | (length >>> 8), length & 0xff));
    else {
      const head = Buffer.alloc(5);
      head[0] = 0xf0;
      head.writeUInt32LE(length, 1);
      this.#output.raw(head);
    }
    this.#output.raw(bytes, start, end);
    this.#end((length < 64 ? 1 : length < 4096 ? 2 : 5) + length);
  }

  /** Takes up to 64 bits. */
  integer(value: number | bigint): void {
    const number = Number(value);
    if (number >= 0 && number < 0x80) {
      this.#output.byte(number);
      this.#end(1);
    } else if (number === (number | 0)) {
      const width = number === (number << 16) >> 16 ? 2 : number === (number << 8) >> 8 ? 3 : 4;
      this.#output.byte(0xef + width);
      this.#output.signed(number, width);
      this.#end(1 + width);
    } else {
      const cell = Buffer.alloc(9, 0xf4);
      cell.writeBigInt64LE(BigInt(value), 1);
      this.#output.raw(cell);
      this.#end(cell.length);
    }
  }

  finish(): Buffer {
    this.#output.byte(END);
    const { bytes } = this.#output;
    bytes.writeUInt32LE(bytes.length, 0);
    bytes.writeUInt16LE(Math.min(this.#count, COUNT_UNKNOWN), 4);
    return bytes;
  }

  /** Ends an element with its length, big-endian at 7 bits per byte, so that the listpack can be read backwards. */
  #end(length: number): void {
    this.#count += 1;
    const bytes = reverseLengthBytes(length);
    for (let place = bytes - 1; place >= 0; place -= 1) {
      const part = (length >>> (7 * place)) & 0x7f;
      this.#output.byte(place === bytes - 1 ? part : part | 0x80);
    }
  }
}

const ZIPLIST_HEADER_BYTES = 10;
const INTEGER_SET_HEADER_BYTES = 8;
const LONG_MARK = 254;

/** Yields the elements. Throws RdbValueError for corrupt input. */
export type PackedRow = (bytes: Buffer) => Generator<Buffer>;

/** Layout: bytes u32 | count u16 | ( header, string or integer | its length, 7 bits per byte, read backwards ) ... | 255 */
export function* listpack(bytes: Buffer): Generator<Buffer> {
  const cells = new ListpackCursor(bytes);
  while (cells.next()) {
    yield cells.integer === null ? bytes.subarray(cells.start, cells.end) : text(cells.integer);
  }
}

/** Walks over a listpack without creating an object for each cell. */
export class ListpackCursor {
  readonly buffer: Buffer;
  /** The range of the current cell's string, if `integer` is null. */
  start = 0;
  end = 0;
  /** A bigint only for eight-byte integers. */
  integer: number | bigint | null = null;
  readonly #row: Row;
  /** The size of the current cell's trailing length field. */
  #trailingBytes = 0;
  #count = 0;

  constructor(bytes: Buffer) {
    this.buffer = bytes;
    this.#row = new Row(bytes, LISTPACK_HEADER_BYTES);
    demand(bytes.readUInt32LE(0) === bytes.length);
  }

  /** Returns false after the last cell. */
  next(): boolean {
    const row = this.#row;
    row.skip(this.#trailingBytes);
    const start = row.at;
    const head = row.byte();
    if (head === END) {
      const announced = this.buffer.readUInt16LE(4);
      demand(row.at === this.buffer.length && (announced === this.#count || announced === 0xffff));
      return false;
    }
    if (head < 0x80) this.integer = head;
    else if (head < 0xc0) this.#string(head & 0x3f);
    else if (head < 0xe0) this.integer = ((((head & 0x1f) << 8) | row.byte()) << 19) >> 19;
    else this.#longCell(head);
    this.#trailingBytes = reverseLengthBytes(row.at - start);
    this.#count += 1;
    return true;
  }

  #longCell(head: number): void {
    const row = this.#row;
    demand(head <= 0xf4);
    if (head < 0xf0) this.#string(((head & 0x0f) << 8) | row.byte());
    else if (head === 0xf0) this.#string(this.buffer.readUInt32LE(row.skip(4)));
    else if (head < 0xf4) this.integer = row.integer(head - 0xef);
    else this.integer = this.buffer.readBigInt64LE(row.skip(8));
  }

  #string(length: number): void {
    this.integer = null;
    this.start = this.#row.skip(length);
    this.end = this.#row.at;
  }
}

function reverseLengthBytes(length: number): number {
  if (length <= 127) return 1;
  if (length < 16_383) return 2;
  if (length < 2_097_151) return 3;
  return length < 268_435_455 ? 4 : 5;
}

/** Layout: bytes u32 | tail offset u32 | count u16 | ( previous length | header, string or integer ) ... | 255 */
export function* ziplist(bytes: Buffer): Generator<Buffer> {
  const row = new Row(bytes, ZIPLIST_HEADER_BYTES);
  demand(bytes.readUInt32LE(0) === bytes.length);
  let count = 0;
  while (row.peek() !== END) {
    const before = row.byte();
    if (before === LONG_MARK) row.skip(4);
    yield ziplistString(row);
    count += 1;
  }
  row.finish();
  const announced = bytes.readUInt16LE(8);
  demand(announced === count || announced === 0xffff);
}

function ziplistString(row: Row): Buffer {
  const head = row.byte();
  if (head < 0x40) return row.take(head);
  if (head < 0x80) return row.take(((head & 0x3f) << 8) | row.byte());
  if (head === 0x80) return row.take(row.take(4).readUInt32BE(0));
  if (head === 0xc0) return text(row.integer(2));
  if (head === 0xd0) return text(row.integer(4));
  if (head === 0xe0) return text(row.take(8).readBigInt64LE(0));
  if (head === 0xf0) return text(row.integer(3));
  if (head === 0xfe) return text(row.integer(1));
  demand(head > 0xf0 && head < 0xfe);
  return text((head & 0x0f) - 1);
}

/** Layout: integer width u32 | count u32 | sorted integers */
export function* integerSet(bytes: Buffer): Generator<Buffer> {
  demand(bytes.length >= INTEGER_SET_HEADER_BYTES);
  const width = bytes.readUInt32LE(0);
  demand(width === 2 || width === 4 || width === 8);
  const count = bytes.readUInt32LE(4);
  demand(count * width === bytes.length - INTEGER_SET_HEADER_BYTES);
  for (let at = INTEGER_SET_HEADER_BYTES; at < bytes.length; at += width) {
    yield text(width === 8 ? bytes.readBigInt64LE(at) : bytes.readIntLE(at, width));
  }
}

/** Layout: pairs u8 | ( length, name | length, free bytes u8, value, free ) ... | 255 */
export function* zipmap(bytes: Buffer): Generator<Buffer> {
  const row = new Row(bytes, 1);
  while (row.peek() !== END) {
    yield row.take(zipmapLength(row));
    const length = zipmapLength(row);
    const unused = row.byte();
    yield row.take(length);
    row.skip(unused);
  }
  row.finish();
}

function zipmapLength(row: Row): number {
  const length = row.byte();
  return length < LONG_MARK ? length : row.take(4).readUInt32LE(0);
}

class Row {
  at: number;
  readonly #bytes: Buffer;

  constructor(bytes: Buffer, headerBytes: number) {
    demand(bytes.length > headerBytes);
    this.#bytes = bytes;
    this.at = headerBytes;
  }

  peek(): number {
    demand(this.at < this.#bytes.length);
    return this.#bytes[this.at];
  }

  byte(): number {
    return this.#bytes[this.skip(1)];
  }

  /** Signed and little-endian. */
  integer(width: number): number {
    return this.#bytes.readIntLE(this.skip(width), width);
  }

  take(count: number): Buffer {
    return this.#bytes.subarray(this.skip(count), this.at);
  }

  /** Returns the start of the skipped bytes. */
  skip(count: number): number {
    const start = this.at;
    demand(count <= this.#bytes.length - start);
    this.at = start + count;
    return start;
  }

  /** Checks that the end marker is the last byte. */
  finish(): void {
    demand(this.at === this.#bytes.length - 1);
  }
}

function text(value: number | bigint): Buffer {
  return Buffer.from(String(value));
}

function demand(condition: boolean): asserts condition {
  if (!condition) throw new RdbValueError("a packed collection is damaged");
}

const FIRST_BYTES = 256;
/** Up to this length a loop copies faster than `Buffer.copy`. */
const LOOP_COPY_BYTES_MAX = 32;

/** The fields and values of a stream entry, as ranges of one buffer that is reused for the next entry. */
export class EntryFields {
  buffer: Buffer = Buffer.allocUnsafe(FIRST_BYTES);
  readonly starts: number[] = [];
  readonly ends: number[] = [];
  /** Fields and values together. */
  count = 0;
  /** The total length of the fields and values. */
  bytes = 0;
  /** Where the field names of the node end. They lie at the start of the buffer, once for all its entries. */
  readonly #nameEnds: number[] = [];
  #namesBytes = 0;
  #end = 0;

  /** Adds a field name of the node, before its first entry. */
  addNodeName(cell: ListpackCursor): void {
    this.#copy(cell);
    this.#nameEnds.push(this.#end);
    this.#namesBytes = this.#end;
  }

  /** Begins the next entry. */
  clear(): void {
    this.count = 0;
    this.bytes = 0;
    this.#end = this.#namesBytes;
  }

  useNodeName(place: number): void {
    this.#addRange(place === 0 ? 0 : this.#nameEnds[place - 1], this.#nameEnds[place]);
  }

  add(cell: ListpackCursor): void {
    const start = this.#end;
    this.#copy(cell);
    this.#addRange(start, this.#end);
  }

  /** Copies, which stay valid. */
  toBuffers(): Buffer[] {
    return Array.from({ length: this.count }, (_, place) =>
      Buffer.from(this.buffer.subarray(this.starts[place], this.ends[place])),
    );
  }

  #addRange(start: number, end: number): void {
    this.starts[this.count] = start;
    this.ends[this.count++] = end;
    this.bytes += end - start;
  }

  #copy({ buffer: source, start, end, integer }: ListpackCursor): void {
    const neededBytes = this.#end + (integer === null ? end - start : INTEGER_BYTES_MAX);
    if (neededBytes > this.buffer.length) {
      const longer = Buffer.allocUnsafe(Math.max(neededBytes, 2 * this.buffer.length));
      this.buffer.copy(longer, 0, 0, this.#end);
      this.buffer = longer;
    }
    const { buffer } = this;
    let at = this.#end;
    if (integer !== null) at = writeInteger(buffer, at, integer);
    else if (end - start > LOOP_COPY_BYTES_MAX) at += source.copy(buffer, at, start, end);
    else for (let from = start; from < end; from += 1) buffer[at++] = source[from];
    this.#end = at;
  }
}
