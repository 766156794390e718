/**
 * Writes lengths and strings as Redis does:
 *
 *   00llllll                                   6-bit length
 *   01llllll llllllll                          14-bit length, big-endian
 *   10000000 + 4 bytes, 10000001 + 8           32-bit and 64-bit lengths, big-endian
 *   11000000 + 1, 11000001 + 2, 11000010 + 4   a string stored as a little-endian integer
 *   11000011 length length bytes               an LZF string: compressed length, original length, data
 *
 * Strings are written raw or as integers. Compression is only read.
 */
const ROOM_BYTES = 256;
const FLUSHED_BYTES_MIN: number = 64 * 1024;
const INTEGER_TEXT_BYTES_MAX = 11;
/** Up to this length, a loop copies faster than a native call. */
const LOOP_BYTES_MAX = 32;
const MINUS = 0x2d;
const ZERO = 0x30;

export class ValueOutput {
  #bytes: Buffer;
  readonly #flush: ((bytes: Buffer) => void) | undefined;
  sizeBytes = 0;

  /** With `flush`, the output is passed on in parts instead of growing, and `bytes` has the rest. A part is valid during the call. */
  constructor(roomBytes: number = ROOM_BYTES, flush?: (bytes: Buffer) => void) {
    this.#flush = flush;
    this.#bytes = Buffer.allocUnsafe(roomBytes);
  }

  /** The output so far, valid until the next write. */
  get bytes(): Buffer {
    return this.#bytes.subarray(0, this.sizeBytes);
  }

  byte(value: number): void {
    this.#room(1);
    this.#bytes[this.sizeBytes++] = value;
  }

  raw(bytes: Uint8Array, start = 0, end: number = bytes.length): void {
    this.#room(end - start);
    const target = this.#bytes;
    const at = this.sizeBytes;
    if (end - start > LOOP_BYTES_MAX) Buffer.prototype.copy.call(bytes, target, at, start, end);
    else for (let from = start; from < end; from++) target[at + from - start] = bytes[from];
    this.sizeBytes += end - start;
  }

  length(length: number | bigint): void {
    this.#room(9);
    const at = this.sizeBytes;
    if (length < 0x40) {
      this.#bytes[this.sizeBytes++] = Number(length);
    } else if (length < 0x4000) {
      this.sizeBytes = this.#bytes.writeUInt16BE(0x4000 | Number(length), at);
    } else if (length <= 0xffffffff) {
      this.#bytes[at] = 0x80;
      this.sizeBytes = this.#bytes.writeUInt32BE(Number(length), at + 1);
    } else {
      this.#bytes[at] = 0x81;
      this.sizeBytes = this.#bytes.writeBigUInt64BE(BigInt(length), at + 1);
    }
  }

  string(bytes: Uint8Array, start = 0, end: number = bytes.length): void {
    if (end - start <= INTEGER_TEXT_BYTES_MAX && this.#integer(bytes, start, end)) return;
    this.rawString(bytes, start, end);
  }

  /** Like `string`, but never as an integer. */
  rawString(bytes: Uint8Array, start = 0, end: number = bytes.length): void {
    this.length(end - start);
    this.raw(bytes, start, end);
  }

  double(value: number): void {
    this.#room(8);
    this.sizeBytes = this.#bytes.writeDoubleLE(value, this.sizeBytes);
  }

  /** Signed and little-endian. */
  int64(value: number): void {
    this.signed(value | 0, 4);
    this.signed(Math.floor(value / 2 ** 32), 4);
  }

  /** Signed and little-endian; `width` is at most 6. */
  signed(value: number, width: number): void {
    this.#room(width);
    this.sizeBytes = this.#bytes.writeIntLE(value, this.sizeBytes, width);
  }

  /** Writes the string as an integer and returns true if it is the canonical text of an int32. */
  #integer(bytes: Uint8Array, start: number, end: number): boolean {
    const first = bytes[start] === MINUS ? start + 1 : start;
    if (first >= end || (bytes[first] === ZERO && end - start > 1)) return false;
    let value = 0;
    for (let at = first; at < end; at++) {
      const digit = bytes[at] - ZERO;
      if (digit < 0 || digit > 9) return false;
      value = 10 * value + digit;
    }
    if (first > start) value = -value;
    if (value !== (value | 0)) return false;
    const form = value === (value << 24) >> 24 ? 0 : value === (value << 16) >> 16 ? 1 : 2;
    this.byte(0xc0 | form);
    this.signed(value, 1 << form);
    return true;
  }

  #room(bytes: number): void {
    if (this.sizeBytes + bytes <= this.#bytes.length) return;
    if (this.#flush !== undefined && this.sizeBytes >= FLUSHED_BYTES_MIN) {
      this.#flush(this.bytes);
      this.sizeBytes = 0;
      if (bytes <= this.#bytes.length) return;
    }
    const larger = Buffer.allocUnsafe(Math.max(this.#bytes.length * 2, this.sizeBytes + bytes));
    this.#bytes.copy(larger, 0, 0, this.sizeBytes);
    this.#bytes = larger;
  }
}
