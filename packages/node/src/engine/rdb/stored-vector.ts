/** A vector in Redis's stored form, from which the original numbers can be approximated. */

export interface KeptVector {
  readonly buffer: Buffer;
  readonly vectorStart: number;
  /** Floats, 8 bits per number, or 1 bit per number. */
  readonly quantization: number;
  /** The original Euclidean length. */
  readonly norm: number;
  /** The value of 127 in 8-bit quantization. */
  readonly range: number;
}

const { fround } = Math;
const BYTE_MAX = 127;
const FLOAT_BYTES = 4;
/** Values of `quantization`. */
const FLOATS = 0;
export const BYTES = 1;
const BITS = 2;

/** Fills `numbers`, rounding each step to a float as Redis does. */
export function readStoredVector(vector: KeptVector, numbers: Float32Array): void {
  const { buffer, vectorStart, quantization, norm, range } = vector;
  for (let at = 0; at < numbers.length; at++) {
    if (quantization === BITS) {
      numbers[at] = ((buffer[vectorStart + (at >>> 3)] >>> (at & 7)) & 1) === 1 ? 1 : -1;
    } else if (quantization === FLOATS) {
      numbers[at] = buffer.readFloatLE(vectorStart + at * FLOAT_BYTES) * norm;
    } else {
      const level = (buffer[vectorStart + at] << 24) >> 24;
      numbers[at] = fround(fround(level * range) / BYTE_MAX) * norm;
    }
  }
}
