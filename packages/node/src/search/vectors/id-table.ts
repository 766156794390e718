/** An open-addressing hash table from ID to slot. It takes 8 bytes per bucket, a fifth of a `Map`. */
import { mixedNumber } from "../../engine/vectors/mixed-number.ts";

const CAPACITY_FIRST = 16;
/** Probe sequences get long above this load factor. */
const FILL_MAX = 0.8;
const FILL_MIN = 0.1;
export const NOWHERE = -1;

export class IdTable {
  size = 0;
  /** Pairs of ID and slot + 1; 0 marks an empty bucket. */
  #pairs = new Uint32Array(2 * CAPACITY_FIRST);

  get usedBytes(): number {
    return this.#pairs.byteLength;
  }

  /** Returns `NOWHERE` for an unknown ID. */
  get(id: number): number {
    return this.#pairs[2 * this.#placeOf(id) + 1] - 1;
  }

  set(id: number, slot: number): void {
    if (this.size >= (this.#pairs.length / 2) * FILL_MAX) this.#resize(2);
    const place = this.#placeOf(id);
    if (this.#pairs[2 * place + 1] === 0) this.size++;
    this.#pairs[2 * place] = id;
    this.#pairs[2 * place + 1] = slot + 1;
  }

  clear(): void {
    this.#pairs = new Uint32Array(2 * CAPACITY_FIRST);
    this.size = 0;
  }

  /** Shifts later entries back, so that no probe stops at the hole. */
  delete(id: number): void {
    const pairs = this.#pairs;
    const mask = pairs.length / 2 - 1;
    let hole = this.#placeOf(id);
    if (pairs[2 * hole + 1] === 0) return;
    this.size--;
    for (let place = (hole + 1) & mask; pairs[2 * place + 1] !== 0; place = (place + 1) & mask) {
      const wanted = mixedNumber(pairs[2 * place]) & mask;
      if (((place - wanted) & mask) < ((place - hole) & mask)) continue;
      pairs.copyWithin(2 * hole, 2 * place, 2 * place + 2);
      hole = place;
    }
    pairs[2 * hole + 1] = 0;
    const capacity = pairs.length / 2;
    if (capacity > CAPACITY_FIRST && this.size < capacity * FILL_MIN) this.#resize(1 / 2);
  }

  /** The ID's bucket, or the empty one where it would go. */
  #placeOf(id: number): number {
    const pairs = this.#pairs;
    const mask = pairs.length / 2 - 1;
    let place = mixedNumber(id) & mask;
    while (pairs[2 * place + 1] !== 0 && pairs[2 * place] !== id) place = (place + 1) & mask;
    return place;
  }

  #resize(factor: number): void {
    const before = this.#pairs;
    this.#pairs = new Uint32Array(factor * before.length);
    this.size = 0;
    for (let at = 0; at < before.length; at += 2) {
      if (before[at + 1] !== 0) this.set(before[at], before[at + 1] - 1);
    }
  }
}
