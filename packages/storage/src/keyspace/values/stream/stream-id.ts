/**
 * A stream entry ID: milliseconds and a sequence number, each 64 bits and big-endian. IDs sort in byte order, so they serve as tree keys.
 */
import { copyBytes } from "../../entries/copy-bytes.ts";
import type { ByteRange } from "../../entries/ports.ts";

export const STREAM_ID_BYTES = 16;
export const STREAM_ID_HALF_BYTES = 8;
const BYTE_MAX = 0xff;
const TWO_32 = 0x100000000;
const ZEROS = new DataView(new ArrayBuffer(STREAM_ID_BYTES));

/** Construction is slow, so hot paths should reuse an instance. */
export class StreamId implements ByteRange {
  readonly buffer: Buffer = Buffer.alloc(STREAM_ID_BYTES);
  readonly start = 0;
  readonly end: number = STREAM_ID_BYTES;
  readonly #words: DataView = new DataView(this.buffer.buffer, this.buffer.byteOffset);

  copy(from: Uint8Array, at: number): this {
    copyBytes(from, at, at + STREAM_ID_BYTES, this.buffer, 0);
    return this;
  }

  copyOf(other: StreamId): this {
    return this.copyWords(other.#words, 0);
  }

  copyWords(from: DataView, at: number): this {
    copyId(from, at, this.#words, 0);
    return this;
  }

  writeWordsTo(to: DataView, at: number): void {
    copyId(this.#words, 0, to, at);
  }

  writeTo(to: Uint8Array, at: number): void {
    copyBytes(this.buffer, 0, STREAM_ID_BYTES, to, at);
  }

  /** Sets the ID to 0-0. */
  toFirst(): this {
    return this.copyWords(ZEROS, 0);
  }

  toLast(): this {
    this.buffer.fill(BYTE_MAX);
    return this;
  }

  /** Sets the time to a safe integer and the sequence number to 0. */
  toTime(milliseconds: number): this {
    return this.setHalf(0, milliseconds).setHalf(STREAM_ID_HALF_BYTES, 0);
  }

  /** Sets the time or the sequence number, whose offset is `half`, to a safe integer. */
  setHalf(half: number, value: number): this {
    this.#words.setUint32(half, Math.floor(value / TWO_32));
    this.#words.setUint32(half + 4, value >>> 0);
    return this;
  }

  get isFirst(): boolean {
    return compareIds(this.#words, ZEROS) === 0;
  }

  get isLast(): boolean {
    return this.buffer[0] === BYTE_MAX && this.buffer.every((byte) => byte === BYTE_MAX);
  }

  /** Whether no entry can follow in the same millisecond. */
  get isLastOfTime(): boolean {
    return (this.#words.getInt32(8) & this.#words.getInt32(12)) === -1;
  }

  /** The number of time bytes from the first one that differs from `other`. */
  timeBytesBeside(other: StreamId): number {
    const words = this.#words;
    const high = words.getInt32(0) ^ other.#words.getInt32(0);
    return significantBytes(high, words.getInt32(4) ^ other.#words.getInt32(4));
  }

  /** The number of significant bytes in the sequence number. */
  get numberBytes(): number {
    return significantBytes(this.#words.getInt32(8), this.#words.getInt32(12));
  }

  /** The signed, wrapping difference between the 64-bit halves of two IDs at offset `half`. Large differences are inexact. */
  distanceFrom(first: StreamId, half: number): number {
    const low = this.#words.getUint32(half + 4) - first.#words.getUint32(half + 4);
    const high = this.#words.getUint32(half) - first.#words.getUint32(half);
    return ((high - (low < 0 ? 1 : 0)) | 0) * TWO_32 + (low >>> 0);
  }

  compare(other: StreamId): number {
    return compareIds(this.#words, other.#words);
  }

  compareAt(other: Uint8Array, at: number): number {
    return this.#compare(other, at, STREAM_ID_BYTES);
  }

  compareTime(other: StreamId): number {
    return this.#compare(other.buffer, 0, STREAM_ID_HALF_BYTES);
  }

  /** Returns false on overflow, which wraps to 0-0. */
  increment(): boolean {
    return this.#step(BYTE_MAX, 0, 1);
  }

  /** Returns false on underflow, which wraps to the highest ID. */
  decrement(): boolean {
    return this.#step(0, BYTE_MAX, -1);
  }

  #compare(other: Uint8Array, at: number, length: number): number {
    const { buffer } = this;
    for (let place = 0; place < length; place += 1) {
      const difference = buffer[place] - other[at + place];
      if (difference !== 0) return difference;
    }
    return 0;
  }

  /** Adds `change` to the last byte. A byte at `limit` wraps to `wrapped` and carries into the previous one. */
  #step(limit: number, wrapped: number, change: number): boolean {
    const { buffer } = this;
    for (let place = STREAM_ID_BYTES - 1; place >= 0; place -= 1) {
      if (buffer[place] !== limit) {
        buffer[place] += change;
        return true;
      }
      buffer[place] = wrapped;
    }
    return false;
  }
}

/** The length of a 64-bit number without its leading zero bytes. */
function significantBytes(high: number, low: number): number {
  return high === 0 ? 4 - (Math.clz32(low) >>> 3) : 8 - (Math.clz32(high) >>> 3);
}

function copyId(source: DataView, start: number, target: DataView, at: number): void {
  target.setInt32(at, source.getInt32(start, true), true);
  target.setInt32(at + 4, source.getInt32(start + 4, true), true);
  target.setInt32(at + 8, source.getInt32(start + 8, true), true);
  target.setInt32(at + 12, source.getInt32(start + 12, true), true);
}

function compareIds(one: DataView, other: DataView): number {
  for (let at = 0; at < STREAM_ID_BYTES; at += 4) {
    const own = one.getUint32(at);
    const others = other.getUint32(at);
    if (own !== others) return own < others ? -1 : 1;
  }
  return 0;
}
