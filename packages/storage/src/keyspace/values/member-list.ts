/**
 * Members on their way from some collections into another, or into an answer: copies, as what is stored must not lie in the keyspace.
 * Each is there once, with a score, and fields of a hash with a value. They stand in the order in which they came until they are sorted, and none comes after that.
 */
import { copyBytes } from "../entries/copy-bytes.ts";
import type { Hasher } from "../entries/hash.ts";
import type { ByteRange } from "../entries/ports.ts";
import { compareBytes } from "../pages/byte-order.ts";

const ROOM_BYTES = 256;
/** V8 keeps so few in its own heap, which is cheaper. */
const SLOTS_MIN = 16;

/** How the score that a member has, and one with which it comes again, become one. */
export type JoinScores = (there: number, added: number) => number;

export class MemberList implements ByteRange {
  /** The member on which it stands. */
  buffer: Buffer = Buffer.allocUnsafe(ROOM_BYTES);
  start = 0;
  end = 0;
  score = 0;
  hash = 0;
  readonly value: { buffer: Buffer; start: number; end: number } = {
    buffer: this.buffer,
    start: 0,
    end: 0,
  };

  readonly #hasher: Hasher;
  /** By number, which is the place at which a member came. A value lies between the end of its member and the next start. */
  readonly #starts: number[] = [0];
  readonly #ends: number[] = [];
  readonly #scores: number[] = [];
  readonly #hashes: number[] = [];
  /** A table by hash, of numbers from 1. At least half of it is empty. */
  #slots = new Uint32Array(SLOTS_MIN);
  /** Numbers in the order that was asked for. */
  #sorted: readonly number[] | null = null;
  #isByScore = false;

  /** The hasher is that of the keyspace: no client knows its seed, and large collections are in its order. */
  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  get count(): number {
    return this.#hashes.length;
  }

  /** True when it is new. Without `join`, one that is there keeps its score. */
  add({ buffer, start, end }: ByteRange, score = 0, join?: JoinScores): boolean {
    const hash = this.#hasher.hash(buffer, start, end);
    const slot = this.#slotOf(hash, buffer, start, end);
    const there = this.#slots[slot] - 1;
    if (there >= 0) {
      if (join !== undefined) this.#scores[there] = join(this.#scores[there], score);
      return false;
    }
    const behind = this.#append(buffer, start, end);
    this.#ends.push(behind);
    this.#starts.push(behind);
    this.#scores.push(score);
    this.#hashes.push(hash);
    this.#slots[slot] = this.count;
    if (this.count * 2 > this.#slots.length) this.#spread();
    return true;
  }

  /** Of the member that was just added. */
  addValue({ buffer, start, end }: ByteRange): void {
    this.#starts[this.count] = this.#append(buffer, start, end);
  }

  /** Stands on the member of this place. */
  seek(place: number): this {
    const number = this.#sorted === null ? place : this.#sorted[place];
    this.start = this.#starts[number];
    this.end = this.#ends[number];
    this.value.start = this.end;
    this.value.end = this.#starts[number + 1];
    this.score = this.#scores[number];
    this.hash = this.#hashes[number];
    return this;
  }

  /** As in a sorted set. */
  sortByScore(): void {
    if (this.#isByScore) return;
    const scores = this.#scores;
    this.#sorted = scores
      .map((_, number) => number)
      .toSorted((left, right) => {
        if (scores[left] === scores[right]) return this.#compare(left, right);
        return scores[left] < scores[right] ? -1 : 1;
      });
    this.#isByScore = true;
  }

  /** As in a large set: see `hashed-key.ts`. */
  sortByHash(): void {
    // The engine sorts numbers many times as fast as it calls a function. The low word comes first.
    const words = new Uint32Array(this.count * 2);
    for (let number = 0; number < this.count; number += 1) {
      words[number * 2] = number;
      words[number * 2 + 1] = this.#hashes[number];
    }
    new BigUint64Array(words.buffer).sort();
    const sorted = this.#hashes.map((_, place) => words[place * 2]);
    for (let place = 1; place < sorted.length; place += 1) {
      // The few of one hash, by their bytes.
      for (let at = place; at > 0 && words[at * 2 + 1] === words[at * 2 - 1]; at -= 1) {
        if (this.#compare(sorted[at - 1], sorted[at]) < 0) break;
        [sorted[at - 1], sorted[at]] = [sorted[at], sorted[at - 1]];
      }
    }
    this.#sorted = sorted;
    this.#isByScore = false;
  }

  #compare(left: number, right: number): number {
    return this.#compareWith(left, this.buffer, this.#starts[right], this.#ends[right]);
  }

  #compareWith(number: number, bytes: Uint8Array, start: number, end: number): number {
    return compareBytes(this.buffer, this.#starts[number], this.#ends[number], bytes, start, end);
  }

  /** The slot that has the member, or the empty one where it belongs. */
  #slotOf(hash: number, bytes: Uint8Array, start: number, end: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = hash & mask;
    while (slots[slot] !== 0) {
      const number = slots[slot] - 1;
      if (this.#hashes[number] === hash && this.#compareWith(number, bytes, start, end) === 0)
        break;
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  /** Returns where they end. */
  #append(bytes: Uint8Array, start: number, end: number): number {
    const at = this.#starts[this.count];
    const behind = at + end - start;
    if (behind > this.buffer.length) {
      const longer = Buffer.allocUnsafe(Math.max(behind, this.buffer.length * 2));
      this.buffer.copy(longer, 0, 0, at);
      this.buffer = longer;
      this.value.buffer = longer;
    }
    copyBytes(bytes, start, end, this.buffer, at);
    return behind;
  }

  #spread(): void {
    const slots = new Uint32Array(this.#slots.length * 4);
    const mask = slots.length - 1;
    for (let number = 0; number < this.count; number += 1) {
      let slot = this.#hashes[number] & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = number + 1;
    }
    this.#slots = slots;
  }
}
