/**
 * A cuckoo filter, which stores a one-byte fingerprint of each item in one of two buckets. If an item does not fit, the
 * filter adds a part (sub-filter) that is larger by the expansion factor.
 *
 *   0   | format 1 | - u8 | bucket size u16 | iterations u16 | expansion u16 | buckets of the first part u32 | parts u32 |
 *   16  | items f64 | deleted f64 |
 *   32  | slots of the first part ... | slots of the second ... |
 *
 * Items map to the same slots as in RedisBloom, so filters can be moved between the two. Bucket counts are powers of
 * two, and the low bits of the hash select the bucket.
 */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { addEffort } from "../effort.ts";
import { MurmurHash64 } from "../algorithms/murmur-hash.ts";
import { isCount, makeSketch, SKETCH_BYTES_MAX, SketchValue } from "../sketch/sketch-value.ts";

const FORM = 1;
const BUCKET_SIZE_AT = 2;
const ITERATIONS_AT = 4;
const EXPANSION_AT = 6;
const BUCKETS_AT = 8;
const PART_COUNT_AT = 12;
const ITEMS_AT = 16;
const DELETED_AT = 24;
const HEADER_BYTES = 32;

/** Every lookup probes each part. The limit matches RedisBloom's `cf-max-expansions`. */
export const PARTS_MAX = 32;
const BUCKET_SIZE_MAX = 255;
const EMPTY = 0;
const FINGERPRINTS = 255;
/** Maps each of a fingerprint's two buckets to the other. */
const OTHER_BUCKET_FACTOR = 0x5bd1e995;
/** Above this ratio of deleted to stored items, the newest parts are compacted into older ones. */
const DELETED_SHARE_MAX = 0.1;

export interface CuckooSettings {
  readonly bucketSize: number;
  readonly iterations: number;
  /** 0 means that the filter never grows. */
  readonly expansion: number;
  /** The bucket count of the first part, a power of two. */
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

/** Rounds up to a power of two; 0 stays 0. */
export function roundUp(count: number): number {
  let power = count > 0 ? 1 : 0;
  while (power < count) power *= 2;
  return power;
}

/** Returns the total size of the slots in the first `parts` parts. */
function slotBytes({ buckets, bucketSize, expansion }: CuckooSettings, parts: number): number {
  let bytes = 0;
  for (let index = 0; index < parts; index++) bytes += buckets * bucketSize * expansion ** index;
  return bytes;
}

function settingsIn(view: DataView): CuckooSettings {
  return {
    bucketSize: view.getUint16(BUCKET_SIZE_AT, true),
    iterations: view.getUint16(ITERATIONS_AT, true),
    expansion: view.getUint16(EXPANSION_AT, true),
    buckets: view.getUint32(BUCKETS_AT, true),
  };
}

/** Whether a filter can have these settings and this number of parts. */
export function isValidLayout(settings: CuckooSettings, parts: number): boolean {
  const { buckets, bucketSize, iterations, expansion } = settings;
  return (
    buckets > 0 &&
    buckets === roundUp(buckets) &&
    expansion === roundUp(expansion) &&
    parts > 0 &&
    parts <= (expansion === 0 ? 1 : PARTS_MAX) &&
    bucketSize > 0 &&
    bucketSize <= BUCKET_SIZE_MAX &&
    iterations > 0
  );
}

/** Validates the bytes of a RESTORE payload. */
export function isCuckooFilter(view: DataView): boolean {
  if (view.byteLength < HEADER_BYTES || view.getUint8(0) !== FORM) return false;
  const settings = settingsIn(view);
  const parts = view.getUint32(PART_COUNT_AT, true);
  return (
    isValidLayout(settings, parts) &&
    view.byteLength === HEADER_BYTES + slotBytes(settings, parts) &&
    // CF.LOADCHUNK accepts any count of items, so deletions can make it negative.
    Number.isInteger(view.getFloat64(ITEMS_AT, true)) &&
    isCount(view.getFloat64(DELETED_AT, true))
  );
}

export class CuckooFilter {
  readonly value: SketchValue;
  readonly settings: CuckooSettings;
  readonly #parts: Part[] = [];
  #fingerprint = 0;
  /** The lower half of the hash, which selects the first bucket. */
  #bucket = 0;

  constructor(value: SketchValue) {
    this.value = value;
    const { view } = value;
    this.settings = settingsIn(view);
    for (let left = view.getUint32(PART_COUNT_AT, true); left > 0; left--) this.#addPart();
  }

  static at(keyspace: KeyspaceApi, ref: EntryRef): CuckooFilter {
    return new CuckooFilter(new SketchValue(keyspace, ref));
  }

  /** Creates a filter at the key of argument 1. Returns null if it would be too large. */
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

  /** Returns an upper bound for how often the item was added. */
  count(buffer: Uint8Array, start: number, end: number): number {
    this.#take(buffer, start, end);
    let count = 0;
    // If both buckets are the same, an item counts twice, as in RedisBloom.
    for (const part of this.#parts) {
      for (const first of this.#slotsOf(part)) {
        for (let slot = first; slot < first + this.settings.bucketSize; slot++) {
          if (this.value.bytes[slot] === this.#fingerprint) count++;
        }
      }
    }
    return count;
  }

  /** Returns false if the filter is full. */
  add(buffer: Uint8Array, start: number, end: number): boolean {
    this.#take(buffer, start, end);
    return this.#addTaken();
  }

  /** Like `add`, but returns null if the item is already present. */
  addNew(buffer: Uint8Array, start: number, end: number): boolean | null {
    this.#take(buffer, start, end);
    return this.#hasTaken() ? null : this.#addTaken();
  }

  /** Removes one occurrence. Returns false if there is none. */
  delete(buffer: Uint8Array, start: number, end: number): boolean {
    this.#take(buffer, start, end);
    const slot = this.#findSlot(this.#fingerprint, this.#parts.toReversed());
    if (slot < 0) return false;
    this.value.openAt(0, HEADER_BYTES);
    const { view } = this.value;
    this.#write(slot, EMPTY);
    const { compactsOnDelete } = this;
    view.setFloat64(ITEMS_AT, this.items - 1, true);
    view.setFloat64(DELETED_AT, this.deleted + 1, true);
    if (compactsOnDelete) this.#compact();
    return true;
  }

  /** Maps an offset in the concatenated slots to a position in the value, and the slots that remain in that part. */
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

  /** Returns the offsets of the current item's two buckets. */
  #slotsOf(part: Part): readonly [number, number] {
    const other = otherBucket(this.#bucket, this.#fingerprint);
    return [this.#slotOf(part, this.#bucket), this.#slotOf(part, other)];
  }

  #hasTaken(): boolean {
    return this.#findSlot(this.#fingerprint, this.#parts) >= 0;
  }

  /** Returns the first slot with this content in the current item's buckets, or -1. */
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

  #write(slot: number, content: number): void {
    this.value.openAt(slot, 1);
    this.value.bytes[slot] = content;
  }

  #addTaken(): boolean {
    this.value.openAt(0, HEADER_BYTES);
    for (;;) {
      const slot = this.#findSlot(EMPTY, this.#parts.toReversed());
      if (slot >= 0) this.#write(slot, this.#fingerprint);
      if (slot >= 0 || this.#displace()) {
        this.value.view.setFloat64(ITEMS_AT, this.items + 1, true);
        return true;
      }
      if (!this.#grow()) return false;
    }
  }

  /**
   * Frees a slot in the newest part by moving fingerprints to their alternate buckets. Undoes all moves if it reaches
   * the iteration limit.
   */
  #displace(): boolean {
    const part = this.#parts.at(-1)!;
    const { bytes } = this.value;
    const { bucketSize, iterations } = this.settings;
    const moved: number[] = [];
    let displaced = this.#fingerprint;
    let bucket = this.#bucket;
    for (let step = 0; step < iterations; step++) {
      const slot = this.#slotOf(part, bucket) + (step % bucketSize);
      const evicted = bytes[slot];
      this.#write(slot, displaced);
      displaced = evicted;
      moved.push(slot);
      bucket = otherBucket(bucket, displaced);
      const free = this.#findInBucket(EMPTY, this.#slotOf(part, bucket));
      if (free >= 0) {
        this.#write(free, displaced);
        return true;
      }
    }
    for (const slot of moved.toReversed()) {
      const settled = bytes[slot];
      bytes[slot] = displaced;
      displaced = settled;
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

  /** Moves items from the newest parts into older ones, and drops the parts that become empty. */
  #compact(): void {
    this.value.open();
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
      // Older parts are no larger, so these low bits of the hash suffice for them.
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
