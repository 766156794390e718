/**
 * An element of a vector set, as it is stored under its ID:
 *
 *   | norm f32 | range f32 | vector | name, with its length in front | attribute, up to the end |
 *
 * IDs are six bytes, big-endian, so rows sort in insertion order.
 */
import { copyBytes } from "../../entries/copy-bytes.ts";
import type { ByteRange } from "../../entries/ports.ts";
import { stringBytes, writeString } from "../../pages/prefixed.ts";

export const ROW_ID_BYTES = 6;
const FLOAT_BYTES = 4;
export const ROW_HEAD_BYTES: number = 2 * FLOAT_BYTES;
const ROOM_BYTES = 4096;

/** A vector in its stored form, with the factors needed to reconstruct the original. */
export interface StoredVector {
  readonly bytes: Uint8Array;
  /** The Euclidean norm of the original vector. */
  readonly norm: number;
  /** The largest absolute component for 8-bit quantization, and 0 otherwise. */
  readonly range: number;
}

export class RowKey implements ByteRange {
  readonly buffer: Buffer = Buffer.alloc(ROW_ID_BYTES);
  readonly start = 0;
  readonly end: number = ROW_ID_BYTES;

  set(id: number): this {
    const high = Math.floor(id / 2 ** 32);
    this.buffer.writeUInt16BE(high, 0);
    this.buffer.writeUInt32BE(id % 2 ** 32, 2);
    return this;
  }
}

export function rowIdAt(buffer: Buffer, at: number): number {
  return buffer.readUInt16BE(at) * 2 ** 32 + buffer.readUInt32BE(at + 2);
}

/** A reusable buffer, which each `set` overwrites. */
export class VectorRow implements ByteRange {
  buffer: Buffer = Buffer.allocUnsafeSlow(ROOM_BYTES);
  readonly start = 0;
  end = 0;

  set(vector: StoredVector, name: ByteRange, attribute: ByteRange): this {
    const { bytes } = vector;
    const nameAt = ROW_HEAD_BYTES + bytes.length;
    const attributeAt = nameAt + stringBytes(name);
    this.end = attributeAt + attribute.end - attribute.start;
    if (this.end > this.buffer.length || this.buffer.length > this.end + ROOM_BYTES * ROOM_BYTES) {
      this.buffer = Buffer.allocUnsafeSlow(Math.max(this.end, ROOM_BYTES));
    }
    this.buffer.writeFloatLE(vector.norm, 0);
    this.buffer.writeFloatLE(vector.range, FLOAT_BYTES);
    copyBytes(bytes, 0, bytes.length, this.buffer, ROW_HEAD_BYTES);
    writeString(this.buffer, nameAt, name);
    copyBytes(attribute.buffer, attribute.start, attribute.end, this.buffer, attributeAt);
    return this;
  }
}
