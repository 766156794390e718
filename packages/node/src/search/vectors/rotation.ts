/**
 * A fixed rotation that spreads a vector's magnitude evenly over its dimensions and preserves angles. Embeddings often
 * have a few very large dimensions, which would drown the others at 4 bits each.
 * Each round applies pseudo-random signs and a Hadamard transform over a power of two of dimensions: the first ones,
 * and then the last ones.
 */
import { mixedNumber } from "../../engine/vectors/mixed-number.ts";

const ROUNDS = 2;

export class Rotation {
  readonly #size: number;
  readonly #mixedCount: number;
  /** For each round and dimension, the sign times the transform's normalization. */
  readonly #factors: readonly Float64Array[];

  constructor(size: number) {
    this.#size = size;
    this.#mixedCount = 2 ** Math.floor(Math.log2(size));
    this.#factors = Array.from({ length: ROUNDS }, (_, round) =>
      Float64Array.from({ length: size }, (_, place) => this.#factor(round, place)),
    );
  }

  turn(numbers: Float64Array): void {
    for (let round = 0; round < ROUNDS; round++) {
      const factors = this.#factors[round];
      for (let place = 0; place < this.#size; place++) numbers[place] *= factors[place];
      mix(numbers, this.#mixedFrom(round), this.#mixedCount);
    }
  }

  #mixedFrom(round: number): number {
    return round % 2 === 0 ? 0 : this.#size - this.#mixedCount;
  }

  #factor(round: number, place: number): number {
    const sign = mixedNumber(round * this.#size + place + 1) % 2 === 0 ? 1 : -1;
    const from = this.#mixedFrom(round);
    const isMixed = place >= from && place < from + this.#mixedCount;
    return isMixed ? sign / Math.sqrt(this.#mixedCount) : sign;
  }
}

/** Radix 4, because memory access dominates. An odd number of stages begins with one of radix 2. */
function mix(numbers: Float64Array, from: number, count: number): void {
  const isOdd = Math.log2(count) % 2 === 1;
  if (isOdd) mixPairs(numbers, from, count);
  for (let step = isOdd ? 2 : 1; step < count; step *= 4) mixFours(numbers, from, count, step);
}

function mixPairs(numbers: Float64Array, from: number, count: number): void {
  for (let place = from; place < from + count; place += 2) {
    const one = numbers[place];
    const other = numbers[place + 1];
    numbers[place] = one + other;
    numbers[place + 1] = one - other;
  }
}

function mixFours(numbers: Float64Array, from: number, count: number, step: number): void {
  for (let start = from; start < from + count; start += 4 * step) {
    for (let place = start; place < start + step; place++) {
      const a = numbers[place];
      const b = numbers[place + step];
      const c = numbers[place + 2 * step];
      const d = numbers[place + 3 * step];
      numbers[place] = a + b + (c + d);
      numbers[place + step] = a - b + (c - d);
      numbers[place + 2 * step] = a + b - (c + d);
      numbers[place + 3 * step] = a - b - (c - d);
    }
  }
}
