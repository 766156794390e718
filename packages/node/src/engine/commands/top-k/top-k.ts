/**
 * Tracks the most frequent items with HeavyKeeper: counters that decay when other items collide with them, and a
 * min-heap of the k largest.
 *
 *   0   | format 1 | 3 unused bytes | k u32 | width u32 | depth u32 | decay f64 |
 *   24  | fingerprint u32 | count u32 |  for each counter, row by row
 *       | fingerprint u32 | count u32 | item offset u32 | length + 1 u32, 0 if empty |  for each heap slot
 *       | items ... |
 */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { addEffort } from "../effort.ts";
import { murmurHash2 } from "../algorithms/murmur-hash.ts";
import { makeSketch, SKETCH_BYTES_MAX, SketchValue } from "../sketch/sketch-value.ts";

/** Uses only multiplication, which gives the same result on every CPU. */
function power(base: number, exponent: number): number {
  let result = 1;
  let square = base;
  for (let left = exponent; left > 0; left = Math.floor(left / 2)) {
    if (left % 2 === 1) result *= square;
    square *= square;
  }
  return result;
}

/**
 * Samples a geometric distribution, capped at `tries`: the failures before the first success with probability `chance`.
 * `drawn` is uniform in [0, 1).
 */
function failuresBefore(chance: number, tries: number, drawn: number): number {
  const least = 1 - drawn;
  const fails = 1 - chance;
  if (power(fails, tries) >= least) return tries;
  let failures = 0;
  // The probability of `failures` failures in a row.
  let inRow = 1;
  while (failures < tries && inRow * fails >= least) {
    let more = 1;
    let factor = fails;
    for (; more < tries && inRow * factor * factor >= least; more *= 2) factor *= factor;
    inRow *= factor;
    failures += more;
  }
  return Math.min(failures, tries);
}

const FORM = 1;
const K_AT = 4;
const WIDTH_AT = 8;
const DEPTH_AT = 12;
const DECAY_AT = 16;
const HEADER_BYTES = 24;
const COUNTER_BYTES = 8;
const SLOT_BYTES = 16;
const COUNT_AT = 4;
const ITEM_AT = 8;
const LENGTH_AT = 12;
const FINGERPRINT_SEED = 1919;
const COUNT_MAX = 0xffffffff;

export interface TopKSettings {
  readonly k: number;
  readonly width: number;
  readonly depth: number;
  /** A colliding item decrements a counter of value n with probability `decay` to the power of n. */
  readonly decay: number;
}

type RandomSource = Pick<WriteContext, "random">;

interface CountedItem {
  readonly item: Uint8Array;
  readonly count: number;
}

/** Validates the bytes of a RESTORE payload. */
export function isTopK(view: DataView): boolean {
  const { byteLength } = view;
  if (byteLength < HEADER_BYTES || view.getUint8(0) !== FORM) return false;
  const k = view.getUint32(K_AT, true);
  const counters = view.getUint32(WIDTH_AT, true) * view.getUint32(DEPTH_AT, true);
  const decay = view.getFloat64(DECAY_AT, true);
  const heapAt = HEADER_BYTES + counters * COUNTER_BYTES;
  const itemsAt = heapAt + k * SLOT_BYTES;
  if (!(k > 0 && counters > 0 && decay > 0 && decay <= 1 && itemsAt <= byteLength)) return false;
  // Every byte after the heap must belong to exactly one item.
  const isTaken = new Uint8Array(byteLength - itemsAt);
  let takenBytes = 0;
  for (let at = heapAt; at < itemsAt; at += SLOT_BYTES) {
    const start = view.getUint32(at + ITEM_AT, true) - itemsAt;
    const length = view.getUint32(at + LENGTH_AT, true) - 1;
    if (length < 0) {
      if (view.getUint32(at + COUNT_AT, true) > 0) return false;
      continue;
    }
    if (start < 0 || start + length > isTaken.length) return false;
    takenBytes += length;
    if (takenBytes > isTaken.length) return false;
    isTaken.fill(1, start, start + length);
  }
  return !isTaken.includes(0);
}

export class TopK {
  readonly value: SketchValue;
  readonly settings: TopKSettings;
  readonly #heapAt: number;

  constructor(value: SketchValue) {
    this.value = value;
    const { view } = value;
    const width = view.getUint32(WIDTH_AT, true);
    const depth = view.getUint32(DEPTH_AT, true);
    const decay = view.getFloat64(DECAY_AT, true);
    this.settings = { k: view.getUint32(K_AT, true), width, depth, decay };
    this.#heapAt = HEADER_BYTES + width * depth * COUNTER_BYTES;
  }

  static at(keyspace: KeyspaceApi, ref: EntryRef): TopK {
    return new TopK(new SketchValue(keyspace, ref));
  }

  /** Creates a sketch at the key of argument 1. Returns false if it would be too large. */
  static make(context: WriteContext, { k, width, depth, decay }: TopKSettings): boolean {
    const length = HEADER_BYTES + width * depth * COUNTER_BYTES + k * SLOT_BYTES;
    if (!(length <= SKETCH_BYTES_MAX)) return false;
    const { view } = makeSketch(context, ValueType.TopK, length);
    view.setUint8(0, FORM);
    view.setUint32(K_AT, k, true);
    view.setUint32(WIDTH_AT, width, true);
    view.setUint32(DEPTH_AT, depth, true);
    view.setFloat64(DECAY_AT, decay, true);
    return true;
  }

  /** Whether an item of this length fits, whichever item it replaces. */
  hasRoomFor(length: number): boolean {
    return this.value.length + length <= SKETCH_BYTES_MAX;
  }

  /** Adds `increment` to an item's count, and returns the expelled item, if any. The caller has checked `hasRoomFor`. */
  add(item: Uint8Array, increment: number, source: RandomSource): Uint8Array | null {
    this.value.open();
    const fingerprint = murmurHash2(item, 0, item.length, FINGERPRINT_SEED);
    const least = this.#countAt(this.#heapAt);
    const count = this.#countUp(item, fingerprint, increment, source);
    if (count < least) return null;
    const place = this.#placeOf(item, fingerprint);
    if (place < 0) return this.#replaceLeast(item, fingerprint, count);
    this.value.view.setUint32(this.#heapAt + place * SLOT_BYTES + COUNT_AT, count, true);
    this.#sink(place);
    return null;
  }

  has(item: Uint8Array): boolean {
    return this.#placeOf(item, murmurHash2(item, 0, item.length, FINGERPRINT_SEED)) >= 0;
  }

  count(item: Uint8Array): number {
    const { view } = this.value;
    const fingerprint = murmurHash2(item, 0, item.length, FINGERPRINT_SEED);
    // An item in the heap has at least the heap's minimum count, so smaller counters belong to other items.
    const least = this.has(item) ? this.#countAt(this.#heapAt) : 0;
    let most = 0;
    for (let row = 0; row < this.settings.depth; row++) {
      const at = this.#counterOf(row, item);
      const count = this.#countAt(at);
      if (view.getUint32(at, true) === fingerprint && count >= least) most = Math.max(most, count);
    }
    return most;
  }

  /** Returns the items by descending count. */
  list(): readonly CountedItem[] {
    const items: CountedItem[] = [];
    for (let place = 0; place < this.settings.k; place++) {
      const at = this.#heapAt + place * SLOT_BYTES;
      const count = this.#countAt(at);
      if (count > 0) items.push({ item: this.#itemAt(at), count });
    }
    return items.toSorted((one, other) => other.count - one.count);
  }

  #countAt(at: number): number {
    return this.value.view.getUint32(at + COUNT_AT, true);
  }

  #itemAt(at: number): Uint8Array {
    const { bytes, view } = this.value;
    const start = view.getUint32(at + ITEM_AT, true);
    return bytes.subarray(start, start + view.getUint32(at + LENGTH_AT, true) - 1);
  }

  #counterOf(row: number, item: Uint8Array): number {
    const { width } = this.settings;
    addEffort(2 + (item.length >>> 4));
    const column = murmurHash2(item, 0, item.length, row) % width;
    return HEADER_BYTES + (row * width + column) * COUNTER_BYTES;
  }

  /** Returns the item's largest counter after the update. */
  #countUp(item: Uint8Array, fingerprint: number, increment: number, source: RandomSource): number {
    const { view } = this.value;
    let most = 0;
    for (let row = 0; row < this.settings.depth; row++) {
      const at = this.#counterOf(row, item);
      const isOwn = view.getUint32(at, true) === fingerprint;
      const old = this.#countAt(at);
      if (!isOwn && old > 0) {
        const left = this.#decay(at, old, increment, source);
        if (left === 0) continue;
        view.setUint32(at + COUNT_AT, left, true);
      } else {
        view.setUint32(at + COUNT_AT, Math.min(COUNT_MAX, old + increment), true);
      }
      view.setUint32(at, fingerprint, true);
      most = Math.max(most, this.#countAt(at));
    }
    return most;
  }

  /** Decays another item's counter. Returns the rest of the increment if the counter reaches 0, and otherwise 0. */
  #decay(at: number, count: number, increment: number, source: RandomSource): number {
    let rest = count;
    for (let left = increment; left > 0; left--) {
      const chance = power(this.settings.decay, rest);
      if (left > 1) {
        // One random number per unit of an increment of 100,000 would block all nodes for 40 ms per item.
        addEffort(16);
        left -= failuresBefore(chance, left, source.random());
        if (left > 0) rest--;
      } else {
        addEffort(4);
        if (source.random() < chance) rest--;
      }
      if (rest === 0) return left;
    }
    this.value.view.setUint32(at + COUNT_AT, rest, true);
    return 0;
  }

  #placeOf(item: Uint8Array, fingerprint: number): number {
    const { view } = this.value;
    addEffort(this.settings.k >>> 3);
    for (let place = this.settings.k - 1; place >= 0; place--) {
      const at = this.#heapAt + place * SLOT_BYTES;
      if (view.getUint32(at, true) !== fingerprint) continue;
      if (view.getUint32(at + LENGTH_AT, true) !== item.length + 1) continue;
      if (this.#itemAt(at).every((byte, index) => byte === item[index])) return place;
    }
    return -1;
  }

  #replaceLeast(item: Uint8Array, fingerprint: number, count: number): Uint8Array | null {
    const top = this.#heapAt;
    const isEmpty = this.value.view.getUint32(top + LENGTH_AT, true) === 0;
    const expelled = isEmpty ? null : this.#itemAt(top).slice();
    if (expelled !== null) this.#closeGap(top, expelled.length);
    const start = this.value.length - (expelled?.length ?? 0);
    this.value.open(start + item.length);
    this.value.bytes.set(item, start);
    const { view } = this.value;
    view.setUint32(top, fingerprint, true);
    view.setUint32(top + COUNT_AT, count, true);
    view.setUint32(top + ITEM_AT, start, true);
    view.setUint32(top + LENGTH_AT, item.length + 1, true);
    this.#sink(0);
    return expelled;
  }

  /** Removes the item bytes of the heap slot at offset `place` by moving the later items down. */
  #closeGap(place: number, length: number): void {
    const { bytes, view } = this.value;
    const gap = view.getUint32(place + ITEM_AT, true);
    bytes.copyWithin(gap, gap + length);
    const heapEnd = this.#heapAt + this.settings.k * SLOT_BYTES;
    for (let at = this.#heapAt; at < heapEnd; at += SLOT_BYTES) {
      const start = view.getUint32(at + ITEM_AT, true);
      if (start > gap) view.setUint32(at + ITEM_AT, start - length, true);
    }
  }

  /** Equal counts are swapped only in the first step, as in RedisBloom. This decides which of them is expelled first. */
  #sink(from: number): void {
    const { k } = this.settings;
    const countOf = (place: number): number => this.#countAt(this.#heapAt + place * SLOT_BYTES);
    let place = from;
    while (2 * place + 1 < k) {
      let child = 2 * place + 1;
      if (child + 1 < k && countOf(child) > countOf(child + 1)) child++;
      const above = countOf(child) - countOf(place);
      if (above > 0 || (above === 0 && place !== from)) return;
      this.#swap(place, child);
      place = child;
    }
  }

  #swap(one: number, other: number): void {
    const { bytes } = this.value;
    const [first, second] = [one, other].map((place) => this.#heapAt + place * SLOT_BYTES);
    const kept = bytes.slice(first, first + SLOT_BYTES);
    bytes.copyWithin(first, second, second + SLOT_BYTES);
    bytes.set(kept, second);
  }
}
