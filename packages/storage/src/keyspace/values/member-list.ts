/**
 * A temporary set of members for building a collection or a reply. It holds copies, because data to be stored must not point into the
 * keyspace. Each member has a score, and a hash field also has a value. Members are in insertion order until they are sorted, after which
 * none may be added. All data is outside V8's heap, which may be smaller than a collection.
 */
import { copyBytes, viewOf } from "../entries/copy-bytes.ts";
import type { Hasher } from "../entries/hash.ts";
import type { ByteRange } from "../entries/ports.ts";
import { compareBytes, wordAt } from "../pages/byte-order.ts";
import { pooledArray, sortByWords } from "./word-sort.ts";
import { SCORE_WORDS, scoreWord } from "./score-bytes.ts";

/** The initial size of the buffer, for each member that is expected. */
const ROOM_BYTES = 16;
const EXPECTED_MIN = 32;

/** A member's record: | start f64 | score f64 | length u32 | hash u32 |. Its value lies between its end and the next member's start. */
const RECORD_BYTES = 24;
const SCORE = 8;
const LENGTH = 16;
const HASH = 20;

/** Combines a member's existing score with the score of a duplicate. */
export type JoinScores = (there: number, added: number) => number;

export interface Member extends ByteRange {
  /** The member's hash, if its collection stores it. */
  readonly storedHash?: number | undefined;
}

export class MemberList implements ByteRange {
  count = 0;
  /** The current member, as set by `seek`. */
  buffer: Buffer;
  start = 0;
  end = 0;
  score = 0;
  hash = 0;
  readonly value: { buffer: Buffer; start: number; end: number };

  readonly #hasher: Hasher;
  #usedBytes = 0;
  /** Indexed by member number, which is the insertion order. */
  #records: DataView;
  /** An open-addressing table of member numbers plus one. It is at most half full. */
  #slots: Uint32Array;
  /** The member numbers in sorted order. */
  #sorted: Uint32Array | null = null;
  #isByScore = false;

  /**
   * Takes the keyspace's hasher, because clients do not know its seed and large collections are ordered by it. The list can grow beyond
   * the `expected` number of members.
   */
  constructor(hasher: Hasher, expected = 0) {
    const count = Math.max(expected, EXPECTED_MIN);
    this.#hasher = hasher;
    this.buffer = Buffer.allocUnsafe(count * ROOM_BYTES);
    this.value = { buffer: this.buffer, start: 0, end: 0 };
    this.#records = viewOf(Buffer.allocUnsafe(count * RECORD_BYTES));
    this.#slots = pooledArray(Uint32Array, 2 ** (33 - Math.clz32(count - 1))).fill(0);
  }

  /** Returns true if the member is new. Without `join`, an existing member keeps its score. */
  add({ buffer, start, end, storedHash }: Member, score = 0, join?: JoinScores): boolean {
    const hash = storedHash ?? this.#hasher.hash(buffer, start, end);
    const slot = this.#slotOf(hash, buffer, start, end);
    const there = this.#slots[slot] - 1;
    if (there >= 0) {
      if (join === undefined) return false;
      const joined = join(this.#scoreOf(there), score);
      this.#records.setFloat64(there * RECORD_BYTES + SCORE, joined, true);
      return false;
    }
    const at = this.count * RECORD_BYTES;
    if (at === this.#records.byteLength) {
      const { buffer: memory, byteOffset } = this.#records;
      this.#records = viewOf(longer(Buffer.from(memory, byteOffset, at), at * 2));
    }
    this.#records.setFloat64(at, this.#usedBytes, true);
    this.#records.setFloat64(at + SCORE, score, true);
    this.#records.setUint32(at + LENGTH, end - start, true);
    this.#records.setUint32(at + HASH, hash, true);
    this.#append(buffer, start, end);
    this.count += 1;
    this.#slots[slot] = this.count;
    if (this.count * 2 > this.#slots.length) this.#spread();
    return true;
  }

  /** Sets the value of the member that was just added. */
  addValue({ buffer, start, end }: ByteRange): void {
    this.#append(buffer, start, end);
  }

  /** Moves to the member at this position in the current order. */
  seek(place: number): this {
    const number = this.#sorted === null ? place : this.#sorted[place];
    this.start = this.#startOf(number);
    this.end = this.#endOf(number);
    this.score = this.#scoreOf(number);
    this.hash = this.#hashOf(number);
    this.value.start = this.end;
    this.value.end = number + 1 < this.count ? this.#startOf(number + 1) : this.#usedBytes;
    return this;
  }

  /** Sorts by score and then by bytes, like a sorted set. */
  sortByScore(): void {
    if (this.#isByScore) return;
    this.#sorted = sortByWords(this.count, {
      wordOf: (number, depth) =>
        depth < SCORE_WORDS
          ? scoreWord(this.#scoreOf(number), depth)
          : this.#wordOf(number, depth - SCORE_WORDS),
      compare: (left, right) => {
        const one = this.#scoreOf(left);
        const other = this.#scoreOf(right);
        if (one === other) return this.#compare(left, right);
        return one < other ? -1 : 1;
      },
    });
    this.#isByScore = true;
  }

  /** Sorts in the order of a large set (`hashed-tree.ts`). */
  sortByHash(): void {
    this.#sorted = sortByWords(this.count, {
      wordOf: (number, depth) =>
        depth === 0 ? this.#hashOf(number) : this.#wordOf(number, depth - 1),
      compare: (left, right) =>
        this.#hashOf(left) - this.#hashOf(right) || this.#compare(left, right),
    });
    this.#isByScore = false;
  }

  #startOf(number: number): number {
    // V8 would otherwise treat this offset as a double, also in the shared functions that receive it.
    return Math.trunc(this.#records.getFloat64(number * RECORD_BYTES, true));
  }

  #endOf(number: number): number {
    return this.#startOf(number) + this.#records.getUint32(number * RECORD_BYTES + LENGTH, true);
  }

  #scoreOf(number: number): number {
    return this.#records.getFloat64(number * RECORD_BYTES + SCORE, true);
  }

  #hashOf(number: number): number {
    return this.#records.getUint32(number * RECORD_BYTES + HASH, true);
  }

  #wordOf(number: number, index: number): number {
    return wordAt(this.buffer, this.#startOf(number), this.#endOf(number), index);
  }

  #compare(left: number, right: number): number {
    return this.#compareWith(left, this.buffer, this.#startOf(right), this.#endOf(right));
  }

  #compareWith(number: number, bytes: Uint8Array, start: number, end: number): number {
    return compareBytes(this.buffer, this.#startOf(number), this.#endOf(number), bytes, start, end);
  }

  /** The slot that has the member, or the empty one where it belongs. */
  #slotOf(hash: number, bytes: Uint8Array, start: number, end: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = hash & mask;
    while (slots[slot] !== 0) {
      const number = slots[slot] - 1;
      const hasHash = this.#hashOf(number) === hash;
      if (hasHash && this.#compareWith(number, bytes, start, end) === 0) break;
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  #append(bytes: Uint8Array, start: number, end: number): void {
    const at = this.#usedBytes;
    this.#usedBytes += end - start;
    if (this.#usedBytes > this.buffer.length) {
      this.buffer = longer(this.buffer, Math.max(this.#usedBytes, this.buffer.length * 2));
      this.value.buffer = this.buffer;
    }
    copyBytes(bytes, start, end, this.buffer, at);
  }

  #spread(): void {
    const slots = pooledArray(Uint32Array, this.#slots.length * 4).fill(0);
    const mask = slots.length - 1;
    for (let number = 0; number < this.count; number += 1) {
      let slot = this.#hashOf(number) & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = number + 1;
    }
    this.#slots = slots;
  }
}

/** The added part is left untouched, so it takes no physical memory yet. */
function longer(bytes: Buffer, length: number): Buffer {
  const result = Buffer.allocUnsafe(length);
  bytes.copy(result);
  return result;
}
