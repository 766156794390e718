/**
 * The vectors of small spaces. The thread that serves clients looks through them itself, in less time than it takes to ask another
 * one. A space that has grown too large goes over as a whole. So do those for which there is no room here: all of them are in the way of
 * who serves clients, and there may be a million.
 */
import { NEAR } from "./limits.ts";
import type { VectorRows, VectorSearch } from "./vector-messages.ts";
import { VectorSpaces } from "./vector-spaces.ts";

const NO_VECTOR = new Float32Array(0);

export class NearVectors {
  readonly #numbersMax: number;
  readonly #spaces = new VectorSpaces();
  /** These have gone over, and stay there when they become small. */
  readonly #gone = new NumberSet();

  /** `numbersMax`: of a space, which has so many for each vector as it has dimensions. */
  constructor(numbersMax: number) {
    this.#numbersMax = numbersMax;
  }

  get usedBytes(): number {
    return this.#spaces.usedBytes;
  }

  /** Whether the vectors of this space belong here. */
  keeps(space: number): boolean {
    return this.#numbersMax > 0 && !this.#gone.has(space);
  }

  /** The same for a vector that is to be added: a new space belongs here only while there is room. */
  takes(space: number): boolean {
    if (!this.keeps(space)) return false;
    if (this.#spaces.count < NEAR.spacesMax || this.#spaces.sizeOf(space) > 0) return true;
    this.#gone.add(space);
    return false;
  }

  /** Returns the space when it has become too large: it is to go over. */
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

  /** A space that had gone over has become empty: what comes now belongs here again. */
  takeBack(space: number): void {
    this.#gone.delete(space);
  }

  clear(): void {
    this.#spaces.handle({ kind: "clear" });
    this.#gone.clear();
  }
}

const WORD_BITS = 32;
const WORDS_FIRST = 32;

/** Whole numbers from 0 on, a bit each: there can be a million, and a set of those takes long to grow. */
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
