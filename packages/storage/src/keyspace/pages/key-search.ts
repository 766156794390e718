/**
 * Finds the position of a key among the sorted keys of a page or a packed sorted set. Keys are compared one 32-bit word at a time.
 *
 * A word may extend past the end of a short key. That can only make the key look larger, so a key that looks smaller than the search key is
 * smaller. The keys that remain undecided are compared byte by byte.
 */
import type { EntryStore } from "../entries/entry-store.ts";
import { NO_BYTES, type EntryRef } from "../entries/ports.ts";
import { wordsOf } from "../entries/copy-bytes.ts";
import { compareBytes, headOf, wordAt } from "./byte-order.ts";
import { endAt, SHORT_BYTES_MAX, startAt } from "./prefixed.ts";

const WORD_BYTES = 4;
/** Enough for the longest internally generated key: a consumer number followed by a stream ID. */
const WORDS = 6;
const SIGN = 1 << 31;

export class KeySearch {
  /** The number of smaller keys that the last `run` skipped, and the offset of the last one's length prefix. */
  passed = 0;
  lastPassed = 0;
  /** Whether the last `run` stopped at the search key. */
  isFound = false;
  /** The value that is searched is `buffer[first, #last)`. */
  buffer: Buffer = NO_BYTES;
  first = 0;
  #last = 0;
  #view: DataView = wordsOf(NO_BYTES);
  /** The words of a key that starts here or later may extend past the buffer. */
  #wordsEnd = 0;
  #key: Uint8Array = NO_BYTES;
  #start = 0;
  #end = 0;
  /** The search key as comparable words (see `headOf`). The first word decides most searches, so the others are computed on demand. */
  readonly #words: Int32Array = new Int32Array(WORDS);
  #lastWord = 0;

  /** Sets the search key. */
  seek(key: Uint8Array, start: number, end: number): void {
    if (this.#key !== key) this.#key = key;
    this.#start = start;
    this.#end = end;
    this.#words[0] = headOf(key, start, end);
    this.#lastWord = 0;
  }

  /** Selects the entry whose value is searched. */
  open(entries: EntryStore, ref: EntryRef): this {
    const buffer = entries.valueBuffer(ref);
    this.first = entries.valueStart(ref);
    this.#last = this.first + entries.valueLength(ref);
    if (buffer !== this.buffer) {
      this.buffer = buffer;
      this.#view = entries.isWide(ref) ? wordsOf(buffer) : entries.arena.viewOf(ref);
      this.#wordsEnd = buffer.length - WORDS * WORD_BYTES;
    }
    return this;
  }

  /**
   * Returns the offset of the first key that is not smaller, or at least that of the value's end if there is none. The search begins
   * at the length prefix at `from`. Each key is followed by a value if `isPair`, and then by `gapBytes`.
   */
  run(from: number, isPair: boolean, gapBytes: number): number {
    const { buffer } = this;
    const end = this.#last;
    this.passed = 0;
    this.isFound = false;
    const wordsEnd = Math.min(end, this.#wordsEnd);
    let at = from;
    for (;;) {
      at = this.#passSmaller(at, wordsEnd, isPair, gapBytes);
      if (at >= end) return at;
      const keyEnd = endAt(buffer, at);
      const order = compareBytes(
        buffer,
        startAt(buffer, at),
        keyEnd,
        this.#key,
        this.#start,
        this.#end,
      );
      if (order >= 0) {
        this.isFound = order === 0;
        return at;
      }
      this.passed += 1;
      this.lastPassed = at;
      at = (isPair ? endAt(buffer, keyEnd) : keyEnd) + gapBytes;
      while (this.#lastWord < WORDS - 1) {
        const word = ++this.#lastWord;
        this.#words[word] = wordAt(this.#key, this.#start, this.#end, word);
      }
    }
  }

  /** Skips keys while they are certainly smaller and all length prefixes are one byte. */
  #passSmaller(from: number, end: number, isPair: boolean, gapBytes: number): number {
    const view = this.#view;
    const words = this.#words;
    const head = words[0];
    // Without the coercion to integers, V8 converts these in every iteration.
    const lastWord = this.#lastWord | 0;
    const last = end | 0;
    const gap = gapBytes | 0;
    let at = from | 0;
    let passed = this.passed | 0;
    let lastPassed = this.lastPassed | 0;
    while (at < last) {
      const length = view.getUint8(at);
      if (length > SHORT_BYTES_MAX) break;
      let word = view.getInt32(at + 1) ^ SIGN;
      if (word >= head) {
        let place = 0;
        while (word === words[place] && place < lastWord) {
          place += 1;
          word = view.getInt32(at + 1 + place * WORD_BYTES) ^ SIGN;
        }
        if (word >= words[place]) break;
      }
      let next = (at + 1 + length) | 0;
      if (isPair) {
        const valueLength = view.getUint8(next);
        if (valueLength > SHORT_BYTES_MAX) break;
        next = (next + 1 + valueLength) | 0;
      }
      passed = (passed + 1) | 0;
      lastPassed = at;
      at = (next + gap) | 0;
    }
    this.passed = passed;
    this.lastPassed = lastPassed;
    return at;
  }
}
