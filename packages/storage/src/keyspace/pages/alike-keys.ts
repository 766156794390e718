/**
 * Skips the keys of a page that share a prefix with the search key, as stream IDs and timestamp scores do. Their heads (`headOf`) are
 * equal, so they are compared one 32-bit word at a time.
 *
 * A word may extend past the end of a short key. That can only make the key look larger, so a key that looks smaller than the search key is
 * smaller. The caller compares the keys that remain undecided.
 */
import { CHUNK_BYTES } from "../entries/chunk-supply.ts";
import { headOf } from "./byte-order.ts";
import { SHORT_BYTES_MAX } from "./prefixed.ts";

const WORD_BYTES = 4;
/** Enough for the longest internally generated key: a consumer number followed by a stream ID. */
const WORDS = 6;
const SIGN = 1 << 31;
/** The words of a key that starts after this offset would extend past its chunk. */
const PREFIX_END = CHUNK_BYTES - WORDS * WORD_BYTES;

export class AlikeKeys {
  /** The number of keys that the last `pass` skipped, and the offset of the last one's length prefix. */
  passed = 0;
  lastPassed = 0;
  /** The search key as comparable words (see `headOf`). */
  readonly #words: Int32Array = new Int32Array(WORDS);

  /** Sets the search key. */
  seek(key: Uint8Array, start: number, end: number): void {
    for (let place = 0; place < WORDS; place += 1) {
      this.#words[place] = headOf(key, start + place * WORD_BYTES, end);
    }
  }

  /**
   * Skips keys from the length prefix at `from` while they are certainly smaller than the search key and all length prefixes are one byte.
   * Returns the offset at which it stopped. Each key is followed by a value if `isPair`, and then by `gapBytes`.
   */
  pass(chunk: DataView, from: number, end: number, isPair: boolean, gapBytes: number): number {
    const words = this.#words;
    // Without the coercion to integers, V8 converts these in every iteration.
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
