/**
 * A scalable Bloom filter. It grows by parts (sub-filters), each with half the error rate of the previous one.
 *
 *   0   | format 1 | non-scaling u8 | - 2 bytes | expansion u32 | parts u32 | - u32 | items f64 |
 *   24  | capacity f64 | items f64 | error rate f64 | bytes u32 | hashes u32 | bits of the part ... |  for each part
 */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import { log } from "../../lua/numbers/elementary.ts";
import type { WriteContext } from "../command.ts";
import { addEffort } from "../effort.ts";
import { isCount, makeSketch, SKETCH_BYTES_MAX, SketchValue } from "../sketch/sketch-value.ts";
import { MurmurHash64 } from "../algorithms/murmur-hash.ts";

/** RedisBloom's seed. Items map to the same bits, so filters can be moved between the two. */
const SEED_LOW = 0x5bd1e995;
const SEED_HIGH = 0xc6a4a793;

/** Two 64-bit hashes, as unsigned halves. An item's bit positions are `first + n * step` modulo 2^64, for n = 0, 1, ... */
class BloomHash {
  firstLow = 0;
  firstHigh = 0;
  stepLow = 0;
  stepHigh = 0;
  readonly #hash: MurmurHash64 = new MurmurHash64();

  take(buffer: Uint8Array, start: number, end: number): void {
    const hash = this.#hash;
    hash.take(buffer, start, end, SEED_LOW, SEED_HIGH);
    const { low, high } = hash;
    hash.take(buffer, start, end, low, high);
    this.firstLow = low >>> 0;
    this.firstHigh = high >>> 0;
    this.stepLow = hash.low >>> 0;
    this.stepHigh = hash.high >>> 0;
  }
}

/** Returns the remainder of a 64-bit number for a divisor of up to 2^29. */
function remainder(high: number, low: number, divisor: number): number {
  // Bring in 16 bits at a time, because 45 bits are exact in a double.
  const upper = rest(rest(high, divisor) * 65536 + (low >>> 16), divisor);
  return rest(upper * 65536 + (low & 0xffff), divisor);
}

/** Replaces `%`, which is slow for operands that are not small integers. */
function rest(value: number, divisor: number): number {
  const left = value - Math.floor(value / divisor) * divisor;
  // The quotient may have been rounded up to the next integer.
  return left < 0 ? left + divisor : left;
}

const FORM = 1;
const IS_FIXED_AT = 1;
const EXPANSION_AT = 4;
const PART_COUNT_AT = 8;
const ITEMS_AT = 16;
const HEADER_BYTES = 24;

const PART_ITEMS_AT = 8;
const PART_ERROR_RATE_AT = 16;
const PART_BYTES_AT = 24;
const PART_HASHES_AT = 28;
const PART_HEADER_BYTES = 32;

/** Every lookup probes each part, so their number is limited. */
export const PARTS_MAX = 1000;
/** No error rate that a double can represent needs more hashes. */
export const HASHES_MAX = 1100;
const TIGHTENING = 0.5;
/** RedisBloom's digits, which decide how many hashes an error rate of 1/4 needs. */
// eslint-disable-next-line oxc/approx-constant -- see above
const LN_2 = 0.693147180559945;
const LN_2_SQUARED = 0.480453013918201;
const WORD_BYTES = 8;
const WORD_BITS = 64;
const HALF = 2 ** 32;

export interface BloomSettings {
  readonly capacity: number;
  readonly errorRate: number;
  readonly expansion: number;
  /** NONSCALING: the filter never grows. */
  readonly isFixed: boolean;
}

export interface BloomPart {
  readonly capacity: number;
  readonly items: number;
  readonly errorRate: number;
  readonly bytes: number;
  readonly hashes: number;
}

/** Whether the added item was new, or an error text if the filter is full. */
export type BloomOutcome = boolean | string;

const FULL = "ERR non scaling filter is full";
const TOO_LONG = "ERR the filter can not grow: it would take more than 64 MiB";
const TOO_MANY_PARTS = `ERR the filter can not grow: it has ${PARTS_MAX} parts`;

const hash = new BloomHash();

export function bitsPerItem(errorRate: number): number {
  return -(log(errorRate) / LN_2_SQUARED);
}

export class BloomFilter {
  readonly value: SketchValue;
  /** The offset of the newest part, which receives new items. */
  #newest = HEADER_BYTES;

  constructor(value: SketchValue) {
    this.value = value;
    addEffort(this.partCount);
    for (let left = this.partCount; left > 1; left--) this.#newest = this.#nextPart(this.#newest);
  }

  static at(keyspace: KeyspaceApi, ref: EntryRef): BloomFilter {
    return new BloomFilter(new SketchValue(keyspace, ref));
  }

  /** Creates a filter at the key of argument 1. Returns null if it would be too large. */
  static make(context: WriteContext, settings: BloomSettings): BloomFilter | null {
    const { capacity, isFixed, expansion } = settings;
    const errorRate = settings.errorRate * (isFixed ? 1 : TIGHTENING);
    const part = planPart(capacity, errorRate);
    return BloomFilter.makeOf(context, { isFixed, expansion }, [part]);
  }

  static makeOf(
    context: WriteContext,
    { isFixed, expansion }: Pick<BloomSettings, "isFixed" | "expansion">,
    parts: readonly BloomPart[],
  ): BloomFilter | null {
    const length = parts.reduce((sum, { bytes }) => sum + PART_HEADER_BYTES + bytes, HEADER_BYTES);
    if (!(length <= SKETCH_BYTES_MAX)) return null;
    const value = makeSketch(context, ValueType.Bloom, length);
    const { view } = value;
    view.setUint8(0, FORM);
    view.setUint8(IS_FIXED_AT, isFixed ? 1 : 0);
    view.setUint32(EXPANSION_AT, expansion, true);
    view.setUint32(PART_COUNT_AT, parts.length, true);
    let at = HEADER_BYTES;
    let items = 0;
    for (const part of parts) {
      writePart(view, at, part);
      items += part.items;
      at += PART_HEADER_BYTES + part.bytes;
    }
    view.setFloat64(ITEMS_AT, items, true);
    return new BloomFilter(value);
  }

  get partCount(): number {
    return this.value.view.getUint32(PART_COUNT_AT, true);
  }

  get items(): number {
    return this.value.view.getFloat64(ITEMS_AT, true);
  }

  get expansion(): number {
    return this.value.view.getUint32(EXPANSION_AT, true);
  }

  get isFixed(): boolean {
    return this.value.view.getUint8(IS_FIXED_AT) !== 0;
  }

  get parts(): readonly BloomPart[] {
    const { view } = this.value;
    const parts: BloomPart[] = [];
    let at = HEADER_BYTES;
    for (let left = this.partCount; left > 0; left--) {
      parts.push(readPart(view, at));
      at = this.#nextPart(at);
    }
    return parts;
  }

  has(buffer: Uint8Array, start: number, end: number): boolean {
    hash.take(buffer, start, end);
    return this.#hasHashed();
  }

  add(buffer: Uint8Array, start: number, end: number): BloomOutcome {
    hash.take(buffer, start, end);
    if (this.#hasHashed()) return false;
    const { view } = this.value;
    const newest = readPart(view, this.#newest);
    if (newest.items >= newest.capacity) {
      const refusal = this.#grow(newest);
      if (refusal !== null) return refusal;
    }
    this.value.openAt(ITEMS_AT, 8);
    this.value.openAt(this.#newest + PART_ITEMS_AT, 8);
    this.#covers(this.#newest, true);
    this.#count(this.#newest + PART_ITEMS_AT);
    this.#count(ITEMS_AT);
    return true;
  }

  /**
   * Maps a byte offset in the concatenated bit arrays to a position in the value, and the bytes that remain in that
   * part.
   */
  locate(offset: number): { readonly at: number; readonly bytesLeft: number } | null {
    let before = 0;
    let at = HEADER_BYTES;
    for (let left = this.partCount; left > 0; left--) {
      const bytes = this.value.view.getUint32(at + PART_BYTES_AT, true);
      if (offset < before + bytes) {
        const inPart = offset - before;
        return { at: at + PART_HEADER_BYTES + inPart, bytesLeft: bytes - inPart };
      }
      before += bytes;
      at = this.#nextPart(at);
    }
    return null;
  }

  #nextPart(part: number): number {
    return part + PART_HEADER_BYTES + this.value.view.getUint32(part + PART_BYTES_AT, true);
  }

  #count(at: number): void {
    const { view } = this.value;
    view.setFloat64(at, view.getFloat64(at, true) + 1, true);
  }

  /** Adds a part. Returns an error text, or null on success. */
  #grow({ capacity, errorRate }: BloomPart): string | null {
    if (this.isFixed) return FULL;
    const { partCount } = this;
    if (partCount >= PARTS_MAX) return TOO_MANY_PARTS;
    const part = planPart(capacity * this.expansion, errorRate * TIGHTENING);
    const { length } = this.value;
    const grown = length + PART_HEADER_BYTES + part.bytes;
    if (!(grown <= SKETCH_BYTES_MAX)) return TOO_LONG;
    this.value.open(grown);
    const { view } = this.value;
    writePart(view, length, part);
    view.setUint32(PART_COUNT_AT, partCount + 1, true);
    this.#newest = length;
    return null;
  }

  #hasHashed(): boolean {
    let at = HEADER_BYTES;
    for (let left = this.partCount; left > 0; left--) {
      if (this.#covers(at, false)) return true;
      at = this.#nextPart(at);
    }
    return false;
  }

  /** Whether all bits of the hashed item were set in a part. With `sets`, it also sets them. */
  #covers(part: number, sets: boolean): boolean {
    const { bytes, view } = this.value;
    const bits = view.getUint32(part + PART_BYTES_AT, true) * 8;
    const first = part + PART_HEADER_BYTES;
    const { stepLow, stepHigh } = hash;
    let low = hash.firstLow;
    let high = hash.firstHigh;
    let covers = true;
    for (let left = view.getUint32(part + PART_HASHES_AT, true); left > 0; left--) {
      addEffort(2);
      const bit = remainder(high, low, bits);
      const at = first + (bit >>> 3);
      const mask = 1 << (bit & 7);
      if ((bytes[at] & mask) === 0) {
        if (!sets) return false;
        covers = false;
        this.value.openAt(at, 1);
        bytes[at] |= mask;
      }
      low += stepLow;
      high = (high + stepHigh + (low >= HALF ? 1 : 0)) >>> 0;
      low >>>= 0;
    }
    return covers;
  }
}

function planPart(capacity: number, errorRate: number): BloomPart {
  const perItem = bitsPerItem(errorRate);
  const bits = Math.max(1, Math.floor(capacity * perItem));
  const bytes = Math.ceil(bits / WORD_BITS) * WORD_BYTES;
  return { capacity, items: 0, errorRate, bytes, hashes: Math.ceil(LN_2 * perItem) };
}

/** Validates the bytes of a RESTORE payload. */
export function isBloomFilter(view: DataView): boolean {
  if (view.byteLength < HEADER_BYTES || view.getUint8(0) !== FORM) return false;
  const count = view.getUint32(PART_COUNT_AT, true);
  if (count < 1 || count > PARTS_MAX || !isCount(view.getFloat64(ITEMS_AT, true))) return false;
  let at = HEADER_BYTES;
  for (let left = count; left > 0; left--) {
    if (at + PART_HEADER_BYTES > view.byteLength) return false;
    const { capacity, items, errorRate, bytes, hashes } = readPart(view, at);
    const hasSize = isCount(capacity) && capacity > 0 && isCount(items) && bytes > 0;
    if (!(hasSize && errorRate > 0 && errorRate < 1 && hashes > 0 && hashes <= HASHES_MAX))
      return false;
    at += PART_HEADER_BYTES + bytes;
  }
  return at === view.byteLength;
}

function readPart(view: DataView, at: number): BloomPart {
  return {
    capacity: view.getFloat64(at, true),
    items: view.getFloat64(at + PART_ITEMS_AT, true),
    errorRate: view.getFloat64(at + PART_ERROR_RATE_AT, true),
    bytes: view.getUint32(at + PART_BYTES_AT, true),
    hashes: view.getUint32(at + PART_HASHES_AT, true),
  };
}

function writePart(view: DataView, at: number, part: BloomPart): void {
  view.setFloat64(at, part.capacity, true);
  view.setFloat64(at + PART_ITEMS_AT, part.items, true);
  view.setFloat64(at + PART_ERROR_RATE_AT, part.errorRate, true);
  view.setUint32(at + PART_BYTES_AT, part.bytes, true);
  view.setUint32(at + PART_HASHES_AT, part.hashes, true);
}
