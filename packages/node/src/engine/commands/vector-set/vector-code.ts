/**
 * Encodes a vector for storage, bit for bit as Redis does: each step of a sum is rounded to a float, in the same order.
 * Clients therefore see the same numbers, and all nodes store the same bytes.
 */
import { Quantization, vectorBytes, type StoredVector, type VectorForm } from "@ferrite/storage";

const { fround } = Math;
const BYTE_MAX = 127;
const BITS_PER_BYTE = 8;
const FLOAT_BYTES = 4;

export class VectorCode implements StoredVector {
  bytes: Uint8Array = new Uint8Array(0);
  norm = 1;
  range = 0;
  #storage: Uint8Array = new Uint8Array(0);

  /** Normalizes `numbers` in place to unit length, unless all are 0. */
  encode(numbers: Float32Array, form: VectorForm): this {
    const bytes = this.#resize(vectorBytes(form));
    this.norm = normalize(numbers);
    this.range = 0;
    if (form.quantization === Quantization.None) {
      bytes.set(new Uint8Array(numbers.buffer, numbers.byteOffset, numbers.length * FLOAT_BYTES));
    } else if (form.quantization === Quantization.Byte) this.range = toBytes(numbers, bytes);
    else toBits(numbers, bytes);
    return this;
  }

  /** Copies a stored vector. */
  copy(buffer: Buffer, start: number, end: number, range: number): this {
    buffer.copy(this.#resize(end - start), 0, start, end);
    this.range = range;
    return this;
  }

  /** A separate buffer is always aligned for floats. */
  #resize(length: number): Uint8Array {
    if (length > this.#storage.length) this.#storage = new Uint8Array(length);
    this.bytes = this.#storage.subarray(0, length);
    return this.bytes;
  }
}

/** Returns the original norm, or 1 for a zero vector. */
function normalize(numbers: Float32Array): number {
  const { length } = numbers;
  let sum = 0;
  let at = 0;
  for (; at + 3 < length; at += 4) {
    let four = fround(numbers[at] * numbers[at]);
    four = fround(four + fround(numbers[at + 1] * numbers[at + 1]));
    four = fround(four + fround(numbers[at + 2] * numbers[at + 2]));
    four = fround(four + fround(numbers[at + 3] * numbers[at + 3]));
    sum = fround(sum + four);
  }
  for (; at < length; at++) sum = fround(sum + fround(numbers[at] * numbers[at]));
  if (sum === 0) return 1;
  const norm = fround(Math.sqrt(sum));
  for (at = 0; at < length; at++) numbers[at] = numbers[at] / norm;
  return norm;
}

/** Quantizes to int8, and returns the magnitude that 127 represents. */
function toBytes(numbers: Float32Array, bytes: Uint8Array): number {
  let range = 0;
  for (let at = 0; at < numbers.length; at++) {
    const size = Math.abs(numbers[at]);
    if (size > range) range = size;
  }
  const scale = range === 0 ? 0 : fround(BYTE_MAX / range);
  for (let at = 0; at < numbers.length; at++) {
    const scaled = fround(numbers[at] * scale);
    // Round halves away from zero.
    bytes[at] = Math.trunc(scaled < 0 ? scaled - 0.5 : scaled + 0.5);
  }
  return range;
}

function toBits(numbers: Float32Array, bytes: Uint8Array): void {
  bytes.fill(0);
  for (let at = 0; at < numbers.length; at++) {
    if (numbers[at] > 0) bytes[at >>> 3] |= 1 << (at % BITS_PER_BYTE);
  }
}
