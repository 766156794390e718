/**
 * Parses an embedding's JSON numbers in WebAssembly, 16 digits at a time. Unusual notations, and runtimes without
 * WebAssembly, fall back to `readNumber`. Memory layout:
 *
 *   | 0: output position | 1024: the numbers | 65,536: the text, followed by zeros |
 */
import { DIMENSIONS_MAX } from "../../../search/semantic-cache/entry-record.ts";
import { PAGE_BYTES, PlainMemory, webAssembly } from "../../../engine/vectors/web-assembly.ts";
import { numberEnd, readNumber } from "./json-number.ts";
import { NUMBER_LIST_MODULE } from "./number-list-module.ts";

const PAGES = 4;
const NUMBERS_AT = 1024;
const FLOAT_BYTES = 4;
const NUMBERS_END: number = NUMBERS_AT + DIMENSIONS_MAX * FLOAT_BYTES;
const TEXT_AT = PAGE_BYTES;
/** The SIMD loads read up to this far past the text. */
const BEHIND_BYTES = 32;
const TEXT_BYTES_MAX: number = (PAGES - 1) * PAGE_BYTES - BEHIND_BYTES;

const COMMA = 0x2c;
const LIST_ENDS = 0x5d;

interface Functions {
  /** See number-list.wat. */
  readonly read: (at: number, to: number, end: number) => number;
}

export class NumberList {
  /** The length of the last list read. */
  count = 0;
  /** The end of the last list; -1 if it was invalid, empty or too long. */
  end = -1;
  readonly #read: Functions["read"] | null;
  readonly #words: Int32Array;
  readonly #text: Uint8Array;
  readonly #numbers: Float32Array;

  /** `isPlain` disables WebAssembly. */
  constructor(isPlain = false) {
    const compiled = isPlain ? null : compile();
    const buffer = compiled?.buffer ?? new PlainMemory(PAGES).buffer;
    this.#read = compiled?.read ?? null;
    this.#words = new Int32Array(buffer, 0, 1);
    this.#text = new Uint8Array(buffer, TEXT_AT);
    this.#numbers = new Float32Array(buffer, NUMBERS_AT, DIMENSIONS_MAX);
  }

  /** A copy of the last list. */
  take(): Float32Array {
    return this.#numbers.slice(0, this.count);
  }

  /** `start` is the position after the `[`. */
  read(bytes: Buffer, start: number): void {
    this.count = 0;
    this.end = -1;
    const read = this.#load(bytes, start) ? this.#read : null;
    let at = start;
    while (this.count < DIMENSIONS_MAX) {
      // Negative: the complement of the position after the parsed numbers. Otherwise the position of a number for the
      // fallback.
      const stop = read === null ? at - start : this.#readMany(read, at - start);
      at = stop < 0 ? start + ~stop : this.#readOne(bytes, skipWhitespace(bytes, start + stop));
      if (at < 0) return;
      at = skipWhitespace(bytes, at);
      const sign = bytes[at++];
      if (sign === LIST_ENDS) this.end = at;
      if (sign !== COMMA) return;
    }
  }

  #readMany(read: Functions["read"], at: number): number {
    const stop = read(TEXT_AT + at, NUMBERS_AT + this.count * FLOAT_BYTES, NUMBERS_END);
    this.count = (this.#words[0] - NUMBERS_AT) / FLOAT_BYTES;
    return stop < 0 ? stop + TEXT_AT : stop - TEXT_AT;
  }

  /** Returns the number's end, or -1 if it is invalid or the list is full. */
  #readOne(bytes: Buffer, at: number): number {
    if (this.count === DIMENSIONS_MAX) return -1;
    this.#numbers[this.count++] = readNumber(bytes, at);
    return numberEnd;
  }

  /** Returns false if WebAssembly is unavailable, or the list is unterminated or too long. */
  #load(bytes: Buffer, start: number): boolean {
    if (this.#read === null) return false;
    const end = bytes.indexOf(LIST_ENDS, start) + 1;
    if (end === 0 || end - start > TEXT_BYTES_MAX) return false;
    const length = bytes.copy(this.#text, 0, start, end);
    this.#text.fill(0, length, length + BEHIND_BYTES);
    return true;
  }
}

/** Returns null without SIMD support, or if no address space is left for another memory. */
function compile(): { readonly buffer: ArrayBuffer; readonly read: Functions["read"] } | null {
  const bytes = Uint8Array.from(atob(NUMBER_LIST_MODULE), (sign) => sign.charCodeAt(0));
  if (webAssembly?.validate(bytes) !== true) return null;
  try {
    const memory = new webAssembly.Memory({ initial: PAGES, maximum: PAGES });
    const module = new webAssembly.Module(bytes);
    const { exports } = new webAssembly.Instance(module, { list: { memory } });
    return { buffer: memory.buffer, read: (exports as Functions).read };
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** The position of the first byte at or after `from` that is not white space. */
export function skipWhitespace(bytes: Buffer, from: number): number {
  let at = from;
  while (bytes[at] <= 0x20 && isBlank(bytes[at])) at++;
  return at;
}

function isBlank(byte: number): boolean {
  return byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09;
}
