/**
 * The cosine distance of elements from a vector: 0 for the same direction, 1 for orthogonal, 2 for opposite. As in
 * Redis, it is computed from the stored vectors, with exact integers and with floats rounded in the same order.
 */
import { Quantization, type VectorSets } from "@ferrite/storage";
import { StoredProducts } from "../../vectors/stored-products.ts";
import type { VectorCode } from "./vector-code.ts";

const { fround } = Math;
const BYTE_MAX = 127;
const FLOAT_BYTES = 4;
/** Adjacent vectors are copied into the memory of `products` in batches of about one page. */
const COPIED_BYTES = 8000;
/** The population count of each byte value. */
const ONES: Uint8Array = Uint8Array.from({ length: 256 }, (_, byte) => {
  let ones = 0;
  for (let rest = byte; rest > 0; rest >>>= 1) ones += rest & 1;
  return ones;
});

const products = new StoredProducts();
/** Instances share `products` and are numbered. `user` is the one whose query and vectors it holds. */
let users = 0;
let user = 0;

export class VectorDistance {
  readonly #number: number = ++users;
  readonly #sets: VectorSets;
  readonly #quantization: Quantization;
  readonly #range: number;
  readonly #bytes: Uint8Array;
  /** The buffer range that was copied into `products`. */
  #buffer: Buffer | null = null;
  #start = 0;
  #end = 0;

  /** Measures from a copy of `code` to the elements of the open set. After the set changes, call `renew`. */
  constructor(sets: VectorSets, code: VectorCode) {
    this.#sets = sets;
    this.#quantization = sets.quantization;
    this.#range = code.range;
    this.#bytes = Uint8Array.from(code.bytes);
  }

  /** Discards the copied vectors, because the set may have changed. */
  renew(): void {
    this.#buffer = null;
  }

  /** The distance to the set's current element. */
  measure(): number {
    if (this.#quantization === Quantization.Bit) return this.#ofBits();
    const { buffer, vectorStart, vectorEnd } = this.#sets;
    if (
      user !== this.#number ||
      buffer !== this.#buffer ||
      vectorStart < this.#start ||
      vectorEnd > this.#end
    ) {
      this.#copyRows(buffer, vectorStart, vectorEnd);
    }
    const offset = vectorStart - this.#start;
    const length = vectorEnd - vectorStart;
    if (this.#quantization === Quantization.Byte) return this.#ofBytes(offset, length);
    return fround(1 - products.ofFloats(offset, length / FLOAT_BYTES));
  }

  #copyRows(buffer: Buffer, start: number, vectorEnd: number): void {
    if (user !== this.#number) products.setQuery(this.#bytes);
    user = this.#number;
    this.#buffer = buffer;
    this.#start = start;
    this.#end = Math.max(vectorEnd, Math.min(start + COPIED_BYTES, buffer.length));
    buffer.copy(products.rows, 0, start, this.#end);
  }

  #ofBytes(offset: number, length: number): number {
    const { range } = this.#sets;
    if (range === 0 || this.#range === 0) return 1;
    const scale = fround(fround(this.#range / BYTE_MAX) * fround(range / BYTE_MAX));
    const distance = fround(1 - fround(fround(products.ofBytes(offset, length)) * scale));
    return distance < 0 ? 0 : Math.min(distance, 2);
  }

  #ofBits(): number {
    const { buffer, vectorStart, dimensions } = this.#sets;
    return fround((differingBits(this.#bytes, buffer, vectorStart) * 2) / dimensions);
  }
}

/** The Hamming distance between `bytes` and as many bytes of `buffer` from `start` on. */
export function differingBits(bytes: Uint8Array, buffer: Uint8Array, start: number): number {
  let count = 0;
  for (let at = 0; at < bytes.length; at++) count += ONES[bytes[at] ^ buffer[start + at]];
  return count;
}
