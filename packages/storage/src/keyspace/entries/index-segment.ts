/**
 * One segment of the index: an open-addressing table for the hashes that begin with `prefix` (`depth` bits).
 *
 *   slots   | hash | reference | hash | reference | ...      two 32-bit words each; reference 0 = free
 *
 * Slots are ordered by hash, then by key, and no entry lies before its home (the position computed from its hash). So a lookup ends at the
 * first free slot or greater hash, a removal shifts displaced entries back instead of leaving a tombstone, and a scan is in hash order.
 * Overflow slots follow the `capacity` home slots. The last slot is always free, which terminates every probe.
 */
import { HASH_BITS } from "./hash.ts";

/** Orders entries with equal hashes by key. */
export interface KeyOrder {
  /** Returns a negative number, 0 or a positive number if `left` sorts before, with or after `right`. */
  compareEntries(left: number, right: number): number;
}

const SEGMENT_CAPACITY_MIN = 16;
/** A segment is rebuilt above this load factor. */
const LOAD_MAX = 0.85;
/** A segment is rebuilt below this load factor. */
const LOAD_MIN = 0.55;
/** The load factor after a rebuild. Growth steps are small because all segments fill at the same rate. */
const LOAD_AFTER_REBUILD = 0.75;
const HASH_SCALE = 2 ** -32;
const PADDING_SLOTS = 24;
/** Object, typed array and ArrayBuffer of a segment, besides its slots; measured on Node 22. */
const SEGMENT_OVERHEAD_BYTES = 250;

export class IndexSegment {
  readonly depth: number;
  /** The first `depth` bits of the hashes in here. */
  readonly prefix: number;
  slots: Uint32Array;
  count = 0;
  /** Beyond this count, the segment must grow or split. */
  countMax = 0;
  /** Insertions since the slots were laid out, to bound how often long searches rebuild it. */
  insertedSinceBuild = 0;
  capacity: number;
  /** Shifts the prefix out of a hash. */
  readonly #shift: number;

  constructor(depth: number, prefix: number, count: number) {
    this.depth = depth;
    this.prefix = prefix;
    this.#shift = 32 - HASH_BITS + depth;
    this.capacity = capacityFor(count);
    this.slots = new Uint32Array(0);
    this.#reset(this.capacity, this.capacity + PADDING_SLOTS);
  }

  get usedBytes(): number {
    return this.slots.byteLength + SEGMENT_OVERHEAD_BYTES;
  }

  /** Whether so few slots are taken that a rebuild saves memory. */
  get isSparse(): boolean {
    return this.capacity > SEGMENT_CAPACITY_MIN && this.count < this.capacity * LOAD_MIN;
  }

  /** The exclusive upper bound of this segment's hashes. */
  get hashEnd(): number {
    return (this.prefix + 1) * 2 ** (HASH_BITS - this.depth);
  }

  /** The word at which a search for `hash` begins. */
  home(hash: number): number {
    return ((((hash << this.#shift) >>> 0) * this.capacity * HASH_SCALE) | 0) << 1;
  }

  /** Returns the word offset of the slot that holds `reference`, or -1. */
  wordOf(hash: number, reference: number): number {
    const slots = this.slots;
    let at = this.home(hash);
    while (slots[at + 1] !== reference) {
      if (slots[at + 1] === 0 || slots[at] > hash) {
        return -1;
      }
      at += 2;
    }
    return at;
  }

  /** The word where a new `reference` belongs. */
  wordFor(hash: number, reference: number, order: KeyOrder): number {
    const slots = this.slots;
    let at = this.home(hash);
    for (;;) {
      const there = slots[at + 1];
      if (there === 0 || slots[at] > hash) {
        return at;
      }
      if (slots[at] === hash && order.compareEntries(there, reference) > 0) {
        return at;
      }
      at += 2;
    }
  }

  /** Inserts at `at` and shifts later slots up to the next free one. Returns false if the overflow slots are exhausted. */
  insertAt(at: number, hash: number, reference: number): boolean {
    const slots = this.slots;
    let free = at;
    while (slots[free + 1] !== 0) {
      free += 2;
    }
    if (free + 2 >= slots.length) {
      return false;
    }
    for (; free > at; free -= 2) {
      slots[free] = slots[free - 2]!;
      slots[free + 1] = slots[free - 1]!;
    }
    slots[at] = hash;
    slots[at + 1] = reference;
    this.count += 1;
    this.insertedSinceBuild += 1;
    return true;
  }

  /** Takes the slot at `at` out and closes the gap. */
  removeAt(at: number): void {
    const slots = this.slots;
    let next = at + 2;
    while (slots[next + 1] !== 0 && this.home(slots[next]) !== next) {
      slots[next - 2] = slots[next]!;
      slots[next - 1] = slots[next + 1]!;
      next += 2;
    }
    slots[next - 2] = 0;
    slots[next - 1] = 0;
    this.count -= 1;
  }

  /**
   * Returns a bitmap of the partitions (internal database numbers) with entries here. No branch depends on an entry, so
   * the CPU overlaps the cache misses.
   */
  partitions(entries: { partitionOf(reference: number): number }): number {
    const slots = this.slots;
    let partitions = 0;
    for (let at = 1; at < slots.length; at += 2) {
      if (slots[at] !== 0) partitions |= 1 << entries.partitionOf(slots[at]);
    }
    return partitions;
  }

  /** Removes, in order, the entries for which `mayGo` returns true. The caller must rebuild the segment afterwards. */
  removeWhere(mayGo: (reference: number, hash: number) => boolean): void {
    const slots = this.slots;
    for (let at = 0; at < slots.length; at += 2) {
      const reference = slots[at + 1];
      if (reference !== 0 && mayGo(reference, slots[at])) {
        slots[at + 1] = 0;
        this.count -= 1;
      }
    }
  }

  rebuild(capacity: number = capacityFor(this.count)): void {
    const old = this.slots;
    const count = this.count;
    this.#reset(capacity, capacity + PADDING_SLOTS);
    this.#fill(old, count);
  }

  /** Splits the segment by the next bit of the hash. */
  split(): [IndexSegment, IndexSegment] {
    const middle = (this.prefix + 0.5) * 2 ** (HASH_BITS - this.depth);
    const slots = this.slots;
    let lowCount = 0;
    let middleWord = 0;
    for (let at = 0; at < slots.length; at += 2) {
      if (slots[at + 1] !== 0 && slots[at] < middle) {
        lowCount += 1;
        middleWord = at + 2;
      }
    }
    const low = new IndexSegment(this.depth + 1, this.prefix * 2, lowCount);
    const high = new IndexSegment(this.depth + 1, this.prefix * 2 + 1, this.count - lowCount);
    low.#fill(slots.subarray(0, middleWord), lowCount);
    high.#fill(slots.subarray(middleWord), this.count - lowCount);
    return [low, high];
  }

  static merge(low: IndexSegment, high: IndexSegment): IndexSegment {
    const count = low.count + high.count;
    const merged = new IndexSegment(low.depth - 1, low.prefix >>> 1, count);
    const slots = new Uint32Array(low.slots.length + high.slots.length);
    slots.set(low.slots);
    slots.set(high.slots, low.slots.length);
    merged.#fill(slots, count);
    return merged;
  }

  #reset(capacity: number, slotCount: number): void {
    this.capacity = capacity;
    this.countMax = Math.floor(capacity * LOAD_MAX);
    this.slots = new Uint32Array(slotCount * 2);
    this.count = 0;
    this.insertedSinceBuild = 0;
  }

  /** Places `count` slots, given in order, into empty ones. */
  #fill(from: Uint32Array, count: number): void {
    let slots = this.slots;
    let lastWord = slots.length - 2;
    let next = 0;
    for (let at = 0; at < from.length; at += 2) {
      const reference = from[at + 1];
      if (reference === 0) {
        continue;
      }
      const hash = from[at];
      const home = this.home(hash);
      const to = home > next ? home : next;
      if (to >= lastWord) {
        slots = lengthened(slots, to + 2 * (count - this.count + PADDING_SLOTS));
        lastWord = slots.length - 2;
      }
      slots[to] = hash;
      slots[to + 1] = reference;
      this.count += 1;
      next = to + 2;
    }
    // A free slot must follow the last entry, or the insertion that triggered this rebuild would fail again.
    this.slots = next < lastWord ? slots : lengthened(slots, next + 2 * PADDING_SLOTS);
  }
}

function lengthened(slots: Uint32Array, words: number): Uint32Array {
  const longer = new Uint32Array(words);
  longer.set(slots);
  return longer;
}

/** The capacity for `count` entries after a rebuild. */
export function capacityFor(count: number): number {
  return Math.max(SEGMENT_CAPACITY_MIN, Math.ceil((count + 1) / LOAD_AFTER_REBUILD));
}
