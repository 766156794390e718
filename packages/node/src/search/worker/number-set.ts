/** Whole numbers from 0 on, a bit each: there can be a million, and a set of those takes long to grow. */
const WORD_BITS = 32;
const WORDS_FIRST = 32;

export class NumberSet {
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
