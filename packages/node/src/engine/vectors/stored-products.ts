/**
 * Dot products of a query with vectors in Redis's stored form, in WebAssembly or plain JavaScript. Both give the same
 * bits, because scripts compute them on every node. Memory layout:
 *
 *   | sums of floats, 8 bytes | 64: the query | 327,680: rows ... |
 */
import { STORED_PRODUCTS_MODULE } from "./stored-products-module.ts";
import { PAGE_BYTES, PlainMemory, webAssembly } from "./web-assembly.ts";

const PAGES = 12;
const QUERY_AT = 64;
const ROWS_AT = 5 * PAGE_BYTES;
const FLOAT_BYTES = 4;
/** Numbers per SIMD iteration. */
const BLOCK = 16;
const HALF_BLOCK = 8;

interface Functions {
  ofBytes(row: number, length: number): number;
  /** Leaves the two partial sums at the start of memory. */
  ofFloats(row: number, bytes: number): void;
}

export class StoredProducts {
  /** The caller copies one or more rows here. Bytes after the last row do not matter. */
  readonly rows: Uint8Array;
  readonly #query: Uint8Array;
  readonly #view: DataView;
  readonly #functions: Functions | null;

  /** `isPlain` disables WebAssembly. */
  constructor(isPlain = false) {
    const compiled = isPlain ? null : compile();
    const buffer = compiled?.buffer ?? new PlainMemory(PAGES).buffer;
    this.#functions = compiled?.functions ?? null;
    this.#view = new DataView(buffer);
    this.#query = new Uint8Array(buffer, QUERY_AT, ROWS_AT - QUERY_AT);
    this.rows = new Uint8Array(buffer, ROWS_AT);
  }

  /** Sets the query for the following products. */
  setQuery(bytes: Uint8Array): void {
    this.#query.set(bytes);
    this.#query.fill(0, bytes.length, bytes.length + BLOCK);
  }

  /** The product with the `length` int8 values at `offset` in `rows`. */
  ofBytes(offset: number, length: number): number {
    const functions = this.#functions;
    if (functions !== null) return functions.ofBytes(ROWS_AT + offset, length);
    const view = this.#view;
    let sum = 0;
    for (let at = 0; at < length; at++) {
      sum += view.getInt8(QUERY_AT + at) * view.getInt8(ROWS_AT + offset + at);
    }
    return sum;
  }

  /** The product with the `length` floats at `offset` in `rows`, with each step rounded to a float. */
  ofFloats(offset: number, length: number): number {
    const functions = this.#functions;
    const view = this.#view;
    let at = 0;
    let first = 0;
    let second = 0;
    if (functions !== null) {
      at = length - (length % BLOCK);
      functions.ofFloats(ROWS_AT + offset, at * FLOAT_BYTES);
      first = view.getFloat32(0, true);
      second = view.getFloat32(FLOAT_BYTES, true);
    }
    for (; at + HALF_BLOCK <= length; at += HALF_BLOCK) {
      first = Math.fround(first + this.#sumOfFour(offset, at));
      second = Math.fround(second + this.#sumOfFour(offset, at + 4));
    }
    for (; at < length; at++) first = Math.fround(first + this.#product(offset, at));
    return Math.fround(first + second);
  }

  #sumOfFour(offset: number, at: number): number {
    let sum = Math.fround(this.#product(offset, at) + this.#product(offset, at + 1));
    sum = Math.fround(sum + this.#product(offset, at + 2));
    return Math.fround(sum + this.#product(offset, at + 3));
  }

  #product(offset: number, at: number): number {
    const view = this.#view;
    const left = view.getFloat32(QUERY_AT + at * FLOAT_BYTES, true);
    return Math.fround(left * view.getFloat32(ROWS_AT + offset + at * FLOAT_BYTES, true));
  }
}

/** Returns null without SIMD support, or if no address space is left for another memory. */
function compile(): { readonly buffer: ArrayBuffer; readonly functions: Functions } | null {
  const bytes = Uint8Array.from(atob(STORED_PRODUCTS_MODULE), (sign) => sign.charCodeAt(0));
  if (webAssembly?.validate(bytes) !== true) return null;
  try {
    const memory = new webAssembly.Memory({ initial: PAGES, maximum: PAGES });
    const module = new webAssembly.Module(bytes);
    const { exports } = new webAssembly.Instance(module, { vectors: { memory } });
    return { buffer: memory.buffer, functions: exports as Functions };
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}
