/**
 * Records when keys last changed, so that every node reaches the same WATCH verdict when it applies EXEC.
 *
 * A counter of key changes serves as logical time. Each change writes the counter to two of 65,536 cells, chosen by the key's hash as in a
 * Bloom filter. A key counts as changed only if both of its cells are newer. No change is ever missed. A false positive, which makes the
 * client retry its transaction, occurs about once per million intervening changes.
 */

/** The number of cells (places) in each half of the table. A key has one cell in each half. */
const PLACES = 32_768;
const PLACE_BITS = 15;
/** Snapshots store ages as u32. Live nodes apply the same limit, so that they agree with restored ones. */
const AGE_MAX = 0xffffffff;
const RECORD_BYTES = 6;
/** Stands for the hash of every key. */
const ALL_KEYS = -1;
/** A longer list of held changes is released after its request. */
const HELD_KEPT_MAX = 1024;
/** Above the rate that a shard sustains on average. The counter stays a safe integer until the year 2112. */
const CHANGES_PER_MS_MAX = 2000;
const NOTHING = new Float64Array(0);

/** The snapshot form. For each used cell, `ages` holds its number (u16) and its age in changes (u32). */
export interface ChangeStampsRecord {
  readonly count: number;
  readonly ages: Uint8Array;
}

export class ChangeStamps {
  /** The number of changes so far, which is the current logical time. */
  count = 0;
  /** Null until something changes. */
  #stamps: Float64Array | null = null;

  /** The hashes of the changes of an open request, which reach the table when it commits. */
  #held: number[] = [];
  /** Their number, or -1 outside such a request. */
  #heldCount = -1;

  /** Records a change of the key `buffer[start, end)`. */
  note(buffer: Uint8Array, start: number, end: number, database = 0): void {
    this.#add(keyHash(buffer, start, end, database));
  }

  /** Holds back the following changes until `release`. The count still rises with each. */
  hold(): void {
    this.#heldCount = 0;
  }

  dropHeld(): void {
    this.count -= this.#heldCount;
    if (this.#heldCount > HELD_KEPT_MAX) this.#held = [];
    this.#heldCount = 0;
  }

  release(): void {
    const held = this.#held;
    const count = this.#heldCount;
    this.dropHeld();
    this.#heldCount = -1;
    for (let at = 0; at < count; at++) this.#add(held[at]);
  }

  #add(hash: number): void {
    const count = ++this.count;
    if (this.#heldCount >= 0) {
      this.#held[this.#heldCount++] = hash;
      return;
    }
    const stamps = (this.#stamps ??= new Float64Array(2 * PLACES));
    if (hash === ALL_KEYS) stamps.fill(count);
    else stamps[firstPlace(hash)] = stamps[secondPlace(hash)] = count;
  }

  /**
   * Raises the counter to at least `count`, the counter of a shard whose slots move here, so that later changes get
   * higher numbers.
   */
  advanceTo(count: number): void {
    this.count = Math.max(this.count, count);
  }

  /**
   * Raises the counter above every number that a lost history can have reached by `timeMs` (Unix ms), so that no fencing
   * token repeats. That history began at 0 or with an earlier call, and cannot have outrun the clock since.
   */
  skipLostHistory(timeMs: number): void {
    this.advanceTo(Math.floor(timeMs) * CHANGES_PER_MS_MAX);
  }

  /** Marks every key as changed. */
  noteAll(): void {
    this.#add(ALL_KEYS);
  }

  /** Whether the key `buffer[start, end)` may have changed since there were `count` changes. */
  hasChangedSince(
    count: number,
    buffer: Uint8Array,
    start: number,
    end: number,
    database = 0,
  ): boolean {
    if (this.count - count > AGE_MAX) return true;
    const stamps = this.#stamps;
    if (stamps === null) return false;
    const hash = keyHash(buffer, start, end, database);
    return stamps[firstPlace(hash)] > count && stamps[secondPlace(hash)] > count;
  }

  /** Runs once per snapshot, too rarely for V8 to keep it optimized, so it is one plain loop. */
  record(): ChangeStampsRecord {
    const stamps = this.#stamps ?? NOTHING;
    const count = this.count;
    const ages = Buffer.allocUnsafe(stamps.length * RECORD_BYTES);
    const view = new DataView(ages.buffer, ages.byteOffset, ages.length);
    let used = 0;
    for (let place = 0; place < stamps.length; place++) {
      const stamp = stamps[place];
      if (stamp === 0) continue;
      const age = count - stamp;
      if (age > AGE_MAX) continue;
      view.setUint16(used, place, true);
      view.setUint32(used + 2, age, true);
      used += RECORD_BYTES;
    }
    return { count, ages: ages.subarray(0, used) };
  }

  /** @throws RangeError if the record is malformed */
  restore(record: ChangeStampsRecord | null): void {
    this.count = 0;
    this.#stamps = null;
    if (record === null) return;
    const { count, ages } = record;
    const isOne =
      Number.isSafeInteger(count) && ages instanceof Uint8Array && ages.length % RECORD_BYTES === 0;
    if (!isOne) throw new RangeError("these are no changes of keys");
    this.count = count;
    if (ages.length === 0) return;
    const stamps = new Float64Array(2 * PLACES);
    const view = new DataView(ages.buffer, ages.byteOffset, ages.length);
    for (let at = 0; at < ages.length; at += RECORD_BYTES) {
      stamps[view.getUint16(at, true)] = count - view.getUint32(at + 2, true);
    }
    this.#stamps = stamps;
  }

  /** Equal on nodes that reach the same WATCH verdicts. */
  digest(): string {
    const stamps = this.#stamps ?? NOTHING;
    let one = 0;
    let other = 0;
    for (let place = 0; place < stamps.length; place++) {
      const stamp = stamps[place];
      if (stamp === 0) continue;
      const age = this.count - stamp;
      if (age > AGE_MAX) continue;
      one = Math.imul(one ^ place, 0x9e3779b1) + age;
      other = Math.imul(other ^ age, 0x85ebca6b) + place;
    }
    return `${this.count}-${(one >>> 0).toString(16)}-${(other >>> 0).toString(16)}`;
  }
}

function firstPlace(hash: number): number {
  return hash & (PLACES - 1);
}

function secondPlace(hash: number): number {
  return PLACES + ((hash >>> PLACE_BITS) & (PLACES - 1));
}

/**
 * A fast hash of a key and its database, in [0, 2^31) with 30 good bits. It is unkeyed and clients can craft collisions, so use it only
 * where they are harmless.
 */
export function keyHash(buffer: Uint8Array, start: number, end: number, database = 0): number {
  let hash = (end - start) ^ (database << 24);
  let at = start;
  for (; at + 4 <= end; at += 4) {
    const word =
      buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24);
    hash = Math.imul(hash ^ word, 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  for (; at < end; at++) hash = Math.imul(hash ^ buffer[at], 0x85ebca6b) ^ (hash >>> 13);
  hash = Math.imul(hash ^ (hash >>> 16), 0x7feb352d);
  hash = Math.imul(hash ^ (hash >>> 15), 0x846ca68b);
  return (hash ^ (hash >>> 16)) >>> 1;
}
