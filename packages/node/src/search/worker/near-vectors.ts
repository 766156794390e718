/**
 * The vectors of small spaces (collections that are searched as a unit), which the main thread scans faster than it
 * could ask the worker. A space moves to the worker as a whole when it grows too large, or when all spaces here
 * together reach the `NEAR` limits.
 */
import { NEAR } from "./limits.ts";
import type { VectorRows, VectorSearch } from "./vector-messages.ts";
import { VectorSpaces } from "./vector-spaces.ts";

const NO_VECTOR = new Float32Array(0);

export class NearVectors {
  readonly #numbersMax: number;
  readonly #spaces = new VectorSpaces();
  /** Spaces that have moved to the worker. They stay there if they shrink. */
  readonly #gone = new NumberSet();

  /** `numbersMax` limits a space's vectors times dimensions. */
  constructor(numbersMax: number) {
    this.#numbersMax = numbersMax;
  }

  get usedBytes(): number {
    return this.#spaces.usedBytes;
  }

  /** Whether the space is kept on the main thread. */
  keeps(space: number): boolean {
    return this.#numbersMax > 0 && !this.#gone.has(space);
  }

  /** Like `keeps`, before an add. A new space is assigned to the worker if there is no room here. */
  takes(space: number): boolean {
    if (!this.keeps(space)) return false;
    if (this.#spaces.count < NEAR.spacesMax || this.#spaces.sizeOf(space) > 0) return true;
    this.#gone.add(space);
    return false;
  }

  /** Returns the space's rows if it has become too large and must move to the worker. */
  add(space: number, number: number, vector: Float32Array): VectorRows | null {
    this.#spaces.change(space, number, vector);
    const isSmall = this.#spaces.sizeOf(space) * vector.length <= this.#numbersMax;
    if (isSmall && this.#spaces.usedBytes <= NEAR.bytesMax) return null;
    this.#gone.add(space);
    return this.#spaces.takeAll(space);
  }

  remove(space: number, number: number): void {
    this.#spaces.change(space, number, NO_VECTOR);
  }

  find(search: VectorSearch): Uint32Array {
    return this.#spaces.find(search);
  }

  drop(space: number): void {
    this.#spaces.drop(space);
  }

  /** Call when a moved space has become empty, so that its next vectors are kept here. */
  takeBack(space: number): void {
    this.#gone.delete(space);
  }

  clear(): void {
    this.#spaces.clear();
    this.#gone.clear();
  }
}

const WORD_BITS = 32;
const WORDS_FIRST = 32;

/** A bit set of non-negative integers. A Set with a million members is slow to grow. */
class NumberSet {
  #words = new Uint32Array(WORDS_FIRST);

  has(number: number): boolean {
    const word = this.#words[Math.floor(number / WORD_BITS)] ?? 0;
    return ((word >>> (number % WORD_BITS)) & 1) === 1;
  }

  add(number: number): void {
    const at = Math.floor(number / WORD_BITS);
    if (at >= this.#words.length) {
      const grown = new Uint32Array(Math.max(at + 1, this.#words.length * 2));
      grown.set(this.#words);
      this.#words = grown;
    }
    this.#words[at] |= 1 << (number % WORD_BITS);
  }

  delete(number: number): void {
    if (this.has(number))
      this.#words[Math.floor(number / WORD_BITS)] &= ~(1 << (number % WORD_BITS));
  }

  clear(): void {
    this.#words = new Uint32Array(WORDS_FIRST);
  }
}
