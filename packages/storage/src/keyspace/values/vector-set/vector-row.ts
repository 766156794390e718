/**
 * An element of a vector set, as it stands under its id:
 *
 *   | norm f32 | range f32 | vector | name, with its length in front | attribute, up to the end |
 *
 * Ids are six bytes, the highest first: so their order is that in which elements came.
 */
import { copyBytes } from "../../entries/copy-bytes.ts";
import type { ByteRange } from "../../entries/ports.ts";
import { TWO_32 } from "../../pages/page-id.ts";
import { stringBytes, writeString } from "../../pages/prefixed.ts";

export const ROW_ID_BYTES = 6;
const FLOAT_BYTES = 4;
export const ROW_HEAD_BYTES: number = 2 * FLOAT_BYTES;
const ROOM_BYTES = 4096;

/** A vector as it is kept, with what leads back to the one that was sent. */
export interface StoredVector {
  readonly bytes: Uint8Array;
  /** The length that it had, in space. */
  readonly norm: number;
  /** The largest of its numbers, without signs, where they are kept in eight bits; else 0. */
  readonly range: number;
}

export class RowKey implements ByteRange {
  readonly buffer: Buffer = Buffer.alloc(ROW_ID_BYTES);
  readonly start = 0;
  readonly end: number = ROW_ID_BYTES;

  set(id: number): this {
    const high = Math.floor(id / TWO_32);
    this.buffer.writeUInt16BE(high, 0);
    this.buffer.writeUInt32BE(id % TWO_32, 2);
    return this;
  }
}

export function rowIdAt(buffer: Buffer, at: number): number {
  return buffer.readUInt16BE(at) * TWO_32 + buffer.readUInt32BE(at + 2);
}

/** Made anew by each `set`. */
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
