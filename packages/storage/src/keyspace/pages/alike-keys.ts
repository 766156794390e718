/**
 * Passes keys of a page that begin like the sought one, as ids of streams and scores that are times do. Their heads (`headOf`) tell nothing,
 * so they are compared a word at a time, each of which is one load.
 *
 * A word may reach beyond a short key, into what follows it. That can only make the key seem larger than it is: so what seems to come
 * before the sought one does. What is left open is the caller's to compare.
 */
import { CHUNK_BYTES } from "../entries/chunk-supply.ts";
import { headOf } from "./byte-order.ts";
import { SHORT_BYTES_MAX } from "./prefixed.ts";

const WORD_BYTES = 4;
/** The longest keys of our own making fit: a consumer's number with an id of a stream. */
const WORDS = 6;
const SIGN = 1 << 31;
/** The words of a key that begins behind this would reach beyond its chunk. */
const PREFIX_END = CHUNK_BYTES - WORDS * WORD_BYTES;

export class AlikeKeys {
  /** Keys that the last `pass` has passed, and where the last of them has its prefix. */
  passed = 0;
  lastPassed = 0;
  /** The heads of the sought key from every fourth byte on. */
  readonly #words: Int32Array = new Int32Array(WORDS);

  /** `key[start, end)` is sought from now on. */
  seek(key: Uint8Array, start: number, end: number): void {
    for (let place = 0; place < WORDS; place += 1) {
      this.#words[place] = headOf(key, start + place * WORD_BYTES, end);
    }
  }

  /**
   * Goes on from the prefix at `from` of a chunk while keys are sure to come before the sought one and all lengths are short, and returns where
   * it stops. Behind each key stand a value if `isPair`, and then `gapBytes`.
   */
  pass(chunk: DataView, from: number, end: number, isPair: boolean, gapBytes: number): number {
    const words = this.#words;
    // As integers: else V8 converts them in every round.
    const last = Math.min(end, PREFIX_END) | 0;
    const gap = gapBytes | 0;
    let at = from | 0;
    let passed = 0;
    let lastPassed = 0;
    while (at < last) {
      const length = chunk.getUint8(at);
      if (length > SHORT_BYTES_MAX) break;
      let place = 0;
      let word = chunk.getInt32(at + 1) ^ SIGN;
      while (word === words[place] && place < WORDS - 1) {
        place += 1;
        word = chunk.getInt32(at + 1 + place * WORD_BYTES) ^ SIGN;
      }
      if (word >= words[place]) break;
      let next = at + 1 + length;
      if (isPair) {
        const valueLength = chunk.getUint8(next);
        if (valueLength > SHORT_BYTES_MAX) break;
        next += 1 + valueLength;
      }
      passed += 1;
      lastPassed = at;
      at = (next + gap) | 0;
    }
    this.passed = passed;
    this.lastPassed = lastPassed;
    return at;
  }
}
