/**
 * A cuckoo filter: of each item a fingerprint of one byte, in one of two buckets. Where none has a place left another part is added,
 * larger by the expansion.
 *
 *   0   | form 1 | - u8 | bucket size u16 | iterations u16 | expansion u16 | buckets of the first part u32 | parts u32 |
 *   16  | items f64 | deleted f64 |
 *   32  | slots of the first part ... | slots of the second ... |
 *
 * Items lie where RedisBloom has them, so that filters can be moved. Numbers of buckets are powers of two: the lower bits of a hash
 * say which one.
 */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { addEffort } from "../effort.ts";
import { MurmurHash64 } from "../algorithms/murmur-hash.ts";
import { makeSketch, SKETCH_BYTES_MAX, SketchValue } from "../sketch/sketch-value.ts";

const FORM = 1;
const BUCKET_SIZE_AT = 2;
const ITERATIONS_AT = 4;
const EXPANSION_AT = 6;
const BUCKETS_AT = 8;
const PART_COUNT_AT = 12;
const ITEMS_AT = 16;
const DELETED_AT = 24;
const HEADER_BYTES = 32;

/** Each costs a look with every item. As `cf-max-expansions` of RedisBloom. */
export const PARTS_MAX = 32;
const EMPTY = 0;
const FINGERPRINTS = 255;
/** Leads from one bucket of a fingerprint to the other, and back. */
const OTHER_BUCKET_FACTOR = 0x5bd1e995;
/** From this share of deleted items on the newest parts are emptied into older ones. */
const DELETED_SHARE_MAX = 0.1;

export interface CuckooSettings {
  readonly bucketSize: number;
  readonly iterations: number;
  /** 0: it does not grow. */
  readonly expansion: number;
  /** Of the first part; a power of two. */
  readonly buckets: number;
}

interface CuckooCounts {
  readonly parts: number;
  readonly items: number;
  readonly deleted: number;
}

interface Part {
  readonly start: number;
  readonly buckets: number;
}

const hash = new MurmurHash64();

/** The next power of two; 0 stays. */
export function roundUp(count: number): number {
  let power = count > 0 ? 1 : 0;
  while (power < count) power *= 2;
  return power;
}

/** Bytes of slots in so many parts. */
function slotBytes({ buckets, bucketSize, expansion }: CuckooSettings, parts: number): number {
  let bytes = 0;
  for (let index = 0; index < parts; index++) bytes += buckets * bucketSize * expansion ** index;
  return bytes;
}

export class CuckooFilter {
  readonly value: SketchValue;
  readonly settings: CuckooSettings;
  readonly #parts: Part[] = [];
  #fingerprint = 0;
  /** The lower half of the hash, which names the first bucket. */
  #bucket = 0;

  constructor(value: SketchValue) {
    this.value = value;
    const { view } = value;
    this.settings = {
      bucketSize: view.getUint16(BUCKET_SIZE_AT, true),
      iterations: view.getUint16(ITERATIONS_AT, true),
      expansion: view.getUint16(EXPANSION_AT, true),
      buckets: view.getUint32(BUCKETS_AT, true),
    };
    for (let left = view.getUint32(PART_COUNT_AT, true); left > 0; left--) this.#addPart();
  }

  static at(keyspace: KeyspaceApi, ref: EntryRef): CuckooFilter {
    return new CuckooFilter(new SketchValue(keyspace, ref));
  }

  /** Under the key that is the first argument; null when it would be too large. */
  static make(
    context: WriteContext,
    settings: CuckooSettings,
    counts: CuckooCounts = { parts: 1, items: 0, deleted: 0 },
  ): CuckooFilter | null {
    const length = HEADER_BYTES + slotBytes(settings, counts.parts);
    if (!(length <= SKETCH_BYTES_MAX)) return null;
    const value = makeSketch(context, ValueType.Cuckoo, length);
    const { view } = value;
    view.setUint8(0, FORM);
    view.setUint16(BUCKET_SIZE_AT, settings.bucketSize, true);
    view.setUint16(ITERATIONS_AT, settings.iterations, true);
    view.setUint16(EXPANSION_AT, settings.expansion, true);
    view.setUint32(BUCKETS_AT, settings.buckets, true);
    view.setUint32(PART_COUNT_AT, counts.parts, true);
    view.setFloat64(ITEMS_AT, counts.items, true);
    view.setFloat64(DELETED_AT, counts.deleted, true);
    return new CuckooFilter(value);
  }

  get partCount(): number {
    return this.#parts.length;
  }

  get items(): number {
    return this.value.view.getFloat64(ITEMS_AT, true);
  }

  get deleted(): number {
    return this.value.view.getFloat64(DELETED_AT, true);
  }

  /** Whether the next deletion moves items into older parts. */
  get compactsOnDelete(): boolean {
    return this.partCount > 1 && this.deleted + 1 > (this.items - 1) * DELETED_SHARE_MAX;
  }

  get slotBytes(): number {
    return this.value.length - HEADER_BYTES;
  }

  has(buffer: Uint8Array, start: number, end: number): boolean {
    this.#take(buffer, start, end);
    return this.#hasTaken();
  }

  /** How often an item was added, as far as can be told: never less. */
  count(buffer: Uint8Array, start: number, end: number): number {
    this.#take(buffer, start, end);
    let count = 0;
    // Where both buckets are the same it counts twice, as in RedisBloom.
    for (const part of this.#parts) {
      for (const first of this.#slotsOf(part)) {
        for (let slot = first; slot < first + this.settings.bucketSize; slot++) {
          if (this.value.bytes[slot] === this.#fingerprint) count++;
        }
      }
    }
    return count;
  }

  /** False when there is no place left. */
  add(buffer: Uint8Array, start: number, end: number): boolean {
    this.#take(buffer, start, end);
    return this.#addTaken();
  }

  /** Null when it is there already. */
  addNew(buffer: Uint8Array, start: number, end: number): boolean | null {
    this.#take(buffer, start, end);
    return this.#hasTaken() ? null : this.#addTaken();
  }

  /** Takes it away once. False when it is not there. */
  delete(buffer: Uint8Array, start: number, end: number): boolean {
    this.#take(buffer, start, end);
    const slot = this.#findSlot(this.#fingerprint, this.#parts.toReversed());
    if (slot < 0) return false;
    this.value.open();
    const { bytes, view } = this.value;
    bytes[slot] = EMPTY;
    const { compactsOnDelete } = this;
    view.setFloat64(ITEMS_AT, this.items - 1, true);
    view.setFloat64(DELETED_AT, this.deleted + 1, true);
    if (compactsOnDelete) this.#compact();
    return true;
  }

  /** Where the slots are that stand at `offset` among those of all parts, and how many the part has from there on. */
  locate(offset: number): { readonly at: number; readonly bytesLeft: number } | null {
    const at = HEADER_BYTES + offset;
    const part = this.#parts.find((each) => at < this.#endOf(each));
    return part === undefined ? null : { at, bytesLeft: this.#endOf(part) - at };
  }

  #take(buffer: Uint8Array, start: number, end: number): void {
    hash.take(buffer, start, end, 0);
    // 2^32 is 1 modulo 255.
    this.#fingerprint = (((hash.low >>> 0) + (hash.high >>> 0)) % FINGERPRINTS) + 1;
    this.#bucket = hash.low;
  }

  #addPart(): void {
    const { buckets, expansion } = this.settings;
    const last = this.#parts.at(-1);
    const start = last === undefined ? HEADER_BYTES : this.#endOf(last);
    this.#parts.push({ start, buckets: buckets * expansion ** this.#parts.length });
  }

  #endOf({ start, buckets }: Part): number {
    return start + buckets * this.settings.bucketSize;
  }

  #slotOf({ start, buckets }: Part, bucket: number): number {
    return start + (bucket & (buckets - 1)) * this.settings.bucketSize;
  }

  /** Where the two buckets of the item begin. */
  #slotsOf(part: Part): readonly [number, number] {
    const other = otherBucket(this.#bucket, this.#fingerprint);
    return [this.#slotOf(part, this.#bucket), this.#slotOf(part, other)];
  }

  #hasTaken(): boolean {
    return this.#findSlot(this.#fingerprint, this.#parts) >= 0;
  }

  /** The first slot with this content in the buckets of the item, or -1. */
  #findSlot(content: number, parts: readonly Part[]): number {
    for (const part of parts) {
      for (const first of this.#slotsOf(part)) {
        const slot = this.#findInBucket(content, first);
        if (slot >= 0) return slot;
      }
    }
    return -1;
  }

  #findInBucket(content: number, first: number): number {
    addEffort(4 + (this.settings.bucketSize >>> 1));
    const { bytes } = this.value;
    for (let slot = first; slot < first + this.settings.bucketSize; slot++) {
      if (bytes[slot] === content) return slot;
    }
    return -1;
  }

  #addTaken(): boolean {
    this.value.open();
    for (;;) {
      const slot = this.#findSlot(EMPTY, this.#parts.toReversed());
      if (slot >= 0) this.value.bytes[slot] = this.#fingerprint;
      if (slot >= 0 || this.#displace()) {
        this.value.view.setFloat64(ITEMS_AT, this.items + 1, true);
        return true;
      }
      if (!this.#grow()) return false;
    }
  }

  /** Finds a place in the newest part by moving others to their other bucket. Puts all back when that takes too long. */
  #displace(): boolean {
    const part = this.#parts.at(-1)!;
    const { bytes } = this.value;
    const { bucketSize, iterations } = this.settings;
    const moved: number[] = [];
    let homeless = this.#fingerprint;
    let bucket = this.#bucket;
    for (let step = 0; step < iterations; step++) {
      const slot = this.#slotOf(part, bucket) + (step % bucketSize);
      const evicted = bytes[slot];
      bytes[slot] = homeless;
      homeless = evicted;
      moved.push(slot);
      bucket = otherBucket(bucket, homeless);
      const free = this.#findInBucket(EMPTY, this.#slotOf(part, bucket));
      if (free >= 0) {
        bytes[free] = homeless;
        return true;
      }
    }
    for (const slot of moved.toReversed()) {
      const settled = bytes[slot];
      bytes[slot] = homeless;
      homeless = settled;
    }
    return false;
  }

  #grow(): boolean {
    const { partCount } = this;
    if (this.settings.expansion === 0 || partCount >= PARTS_MAX) return false;
    const length = HEADER_BYTES + slotBytes(this.settings, partCount + 1);
    if (length > SKETCH_BYTES_MAX) return false;
    this.value.open(length);
    this.#addPart();
    this.value.view.setUint32(PART_COUNT_AT, this.partCount, true);
    return true;
  }

  /** Moves items of the newest parts into older ones, and drops the parts that are empty then. */
  #compact(): void {
    while (this.partCount > 1 && this.#emptyNewest()) {
      const { start } = this.#parts.pop()!;
      this.value.open(start);
      this.value.view.setUint32(PART_COUNT_AT, this.partCount, true);
    }
    this.value.view.setFloat64(DELETED_AT, 0, true);
  }

  #emptyNewest(): boolean {
    const newest = this.#parts.at(-1)!;
    const older = this.#parts.slice(0, -1);
    const { bytes } = this.value;
    const { bucketSize } = this.settings;
    let isEmpty = true;
    addEffort((newest.buckets * bucketSize) >>> 2);
    for (let slot = newest.start; slot < this.#endOf(newest); slot++) {
      const fingerprint = bytes[slot];
      if (fingerprint === EMPTY) continue;
      this.#fingerprint = fingerprint;
      // The lower bits are all that older parts, which are no larger, go by.
      this.#bucket = Math.floor((slot - newest.start) / bucketSize);
      const free = this.#findSlot(EMPTY, older);
      if (free < 0) isEmpty = false;
      else {
        bytes[free] = fingerprint;
        bytes[slot] = EMPTY;
      }
    }
    return isEmpty;
  }
}

function otherBucket(bucket: number, fingerprint: number): number {
  return bucket ^ Math.imul(fingerprint, OTHER_BUCKET_FACTOR);
}
