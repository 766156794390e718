/**
 * A count-min sketch. Each item maps to one cell per row, and the minimum of these cells is an upper bound for its
 * count.
 *
 *   0   | format 1 | - 3 bytes | width u32 | depth u32 | - u32 | total count i64 | cells u32, row by row ... |
 *
 * Items map to the same cells as in RedisBloom.
 */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { addEffort } from "../effort.ts";
import { murmurHash2 } from "../algorithms/murmur-hash.ts";
import { makeSketch, SKETCH_BYTES_MAX, SketchValue } from "../sketch/sketch-value.ts";

const FORM = 1;
const WIDTH_AT = 4;
const DEPTH_AT = 8;
const COUNT_AT = 16;
const HEADER_BYTES = 24;
const CELL_BYTES = 4;
/** Cells saturate at this value. */
export const CELL_MAX = 0xffffffff;
const COUNT_MAX = 2n ** 63n - 1n;

export interface WeightedSketch {
  readonly sketch: CountMinSketch;
  readonly weight: number | bigint;
}

/** Validates the bytes of a RESTORE payload. */
export function isCountMinSketch(view: DataView): boolean {
  if (view.byteLength <= HEADER_BYTES || view.getUint8(0) !== FORM) return false;
  const cells = view.getUint32(WIDTH_AT, true) * view.getUint32(DEPTH_AT, true);
  return view.byteLength === HEADER_BYTES + cells * CELL_BYTES;
}

export class CountMinSketch {
  readonly value: SketchValue;
  readonly width: number;
  readonly depth: number;

  constructor(value: SketchValue) {
    this.value = value;
    this.width = value.view.getUint32(WIDTH_AT, true);
    this.depth = value.view.getUint32(DEPTH_AT, true);
  }

  static at(keyspace: KeyspaceApi, ref: EntryRef): CountMinSketch {
    return new CountMinSketch(new SketchValue(keyspace, ref));
  }

  /** Creates a sketch at the key of argument 1. Returns false if it would be too large. */
  static make(context: WriteContext, width: number, depth: number): boolean {
    const length = HEADER_BYTES + width * depth * CELL_BYTES;
    if (!(length <= SKETCH_BYTES_MAX)) return false;
    const { view } = makeSketch(context, ValueType.CountMin, length);
    view.setUint8(0, FORM);
    view.setUint32(WIDTH_AT, width, true);
    view.setUint32(DEPTH_AT, depth, true);
    return true;
  }

  /** The total count of all items. */
  get count(): bigint {
    return this.value.view.getBigInt64(COUNT_AT, true);
  }

  /** Returns the item's estimated count. */
  query(buffer: Uint8Array, start: number, end: number): number {
    let least = CELL_MAX;
    for (let row = 0; row < this.depth; row++) {
      const cell = this.value.view.getUint32(this.#cellOf(row, buffer, start, end), true);
      if (cell < least) least = cell;
    }
    return least;
  }

  /** Increments an item's count and returns the new estimate. */
  add(buffer: Uint8Array, start: number, end: number, increment: number | bigint): number {
    this.value.openAt(COUNT_AT, 8);
    const { view } = this.value;
    let least = CELL_MAX;
    for (let row = 0; row < this.depth; row++) {
      const at = this.#cellOf(row, buffer, start, end);
      const cell = Math.min(CELL_MAX, view.getUint32(at, true) + Number(increment));
      this.value.openAt(at, CELL_BYTES);
      view.setUint32(at, cell, true);
      if (cell < least) least = cell;
    }
    view.setBigInt64(COUNT_AT, this.count + BigInt(increment), true);
    return least;
  }

  /**
   * Overwrites this sketch with the weighted sum of equally sized sketches, which may include itself. On overflow, it
   * changes nothing and returns false.
   */
  become(parts: readonly WeightedSketch[]): boolean {
    const count = parts.reduce(
      (sum, { sketch, weight }) => sum + sketch.count * BigInt(weight),
      0n,
    );
    if (count < 0n || count > COUNT_MAX) return false;
    const { length } = this.value;
    for (let at = HEADER_BYTES; at < length; at += CELL_BYTES) {
      const cell = sumAt(parts, at);
      if (!(cell >= 0 && cell <= CELL_MAX)) return false;
    }
    this.value.open();
    const { view } = this.value;
    for (let at = HEADER_BYTES; at < length; at += CELL_BYTES) {
      view.setUint32(at, sumAt(parts, at), true);
    }
    view.setBigInt64(COUNT_AT, count, true);
    return true;
  }

  #cellOf(row: number, buffer: Uint8Array, start: number, end: number): number {
    addEffort(2 + ((end - start) >>> 4));
    const column = murmurHash2(buffer, start, end, row) % this.width;
    return HEADER_BYTES + (row * this.width + column) * CELL_BYTES;
  }
}

/** Returns NaN if a partial sum is not exact. */
function sumAt(parts: readonly WeightedSketch[], at: number): number {
  let sum = 0;
  for (const { sketch, weight } of parts) {
    sum += sketch.value.view.getUint32(at, true) * Number(weight);
    if (!Number.isSafeInteger(sum)) return NaN;
  }
  return sum;
}
