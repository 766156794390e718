/**
 * Stores entry IDs, which are UUIDs, in the first four words of their rows. Other IDs, from hand-written keys, are kept as
 * strings.
 */
import { randomBytes } from "node:crypto";
import { textHash } from "./question.ts";
import type { WordRows } from "./word-rows.ts";

export const ID_WORDS = 4;
const UUID_LENGTH = 36;
const DASH = 0x2d;
const DIGITS_OF_WORD = 8;
const DIGITS = Buffer.from("0123456789abcdef");
/** Secret odd multipliers, so that a client cannot choose IDs that fall into one tree. */
const FACTORS = Array.from({ length: ID_WORDS }, () => randomBytes(4).readInt32LE() | 1);

/** The output of `readUuid`. */
const words = new Uint32Array(ID_WORDS);
/** Scratch space for formatting a UUID, which is faster than string concatenation. */
const text = Buffer.alloc(UUID_LENGTH, DASH);

export class RowIds {
  readonly #rows: WordRows;
  readonly #others = new Map<number, string>();

  constructor(rows: WordRows) {
    this.#rows = rows;
  }

  set(row: number, id: string): void {
    if (!readUuid(id)) {
      this.#others.set(row, id);
      words.fill(0);
    }
    for (let word = 0; word < ID_WORDS; word++) this.#rows.set(row, word, words[word]);
  }

  get(row: number): string {
    const other = this.#others.size === 0 ? undefined : this.#others.get(row);
    if (other !== undefined) return other;
    let at = 0;
    for (let word = 0; word < ID_WORDS; word++) {
      const value = this.#rows.get(row, word);
      for (let digit = DIGITS_OF_WORD - 1; digit >= 0; digit--) {
        if (isDashAt(at)) at++;
        text[at++] = DIGITS[(value >>> (4 * digit)) & 0xf];
      }
    }
    return text.toString("latin1");
  }

  /** Orders rows by the text of their IDs. */
  compare(one: number, other: number): number {
    if (this.#others.has(one) || this.#others.has(other)) {
      return compareTexts(this.get(one), this.get(other));
    }
    for (let word = 0; word < ID_WORDS; word++) {
      const difference = this.#rows.get(one, word) - this.#rows.get(other, word);
      if (difference !== 0) return difference;
    }
    return 0;
  }

  forget(row: number): void {
    this.#others.delete(row);
  }
}

export function compareTexts(one: string, other: string): number {
  if (one === other) return 0;
  return one < other ? -1 : 1;
}

/** A 31-bit hash. */
export function idHash(id: string): number {
  if (!readUuid(id)) return textHash(id);
  let sum = 0;
  for (let word = 0; word < ID_WORDS; word++) {
    sum = (sum + Math.imul(words[word], FACTORS[word])) | 0;
  }
  // Trees are chosen by the low bits, whereas multiplication mixes into the high bits.
  return (sum ^ (sum >>> 15)) >>> 1;
}

/** Parses into `words`. Returns false if `id` is not a UUID. */
function readUuid(id: string): boolean {
  if (id.length !== UUID_LENGTH) return false;
  let value = 0;
  let digits = 0;
  for (let at = 0; at < UUID_LENGTH; at++) {
    const code = id.charCodeAt(at);
    if (isDashAt(at)) {
      if (code !== DASH) return false;
      continue;
    }
    const digit = digitOf(code);
    if (digit < 0) return false;
    value = (value << 4) | digit;
    if (++digits % DIGITS_OF_WORD === 0) words[digits / DIGITS_OF_WORD - 1] = value;
  }
  return true;
}

/** Accepts lower case only, so that formatting gives back the same ID. */
function digitOf(code: number): number {
  if (code >= 0x30 && code <= 0x39) return code - 0x30;
  return code >= 0x61 && code <= 0x66 ? code - 0x57 : -1;
}

function isDashAt(at: number): boolean {
  return at === 8 || at === 13 || at === 18 || at === 23;
}
