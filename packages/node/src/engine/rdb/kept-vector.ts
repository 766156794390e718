/** A vector that Redis has kept, as numbers again: about those that were sent. */

export interface KeptVector {
  readonly buffer: Buffer;
  readonly vectorStart: number;
  /** Floats, or for each number eight bits, or one. */
  readonly quantization: number;
  /** The length that it had, in space. */
  readonly norm: number;
  /** What 127 stands for, of eight bits. */
  readonly range: number;
}

const { fround } = Math;
const BYTE_MAX = 127;
const FLOAT_BYTES = 4;
/** How vectors are kept. */
const FLOATS = 0;
export const BYTES = 1;
const BITS = 2;

/** Fills `numbers`, as Redis finds them: each step is rounded to a float. */
export function readKeptVector(vector: KeptVector, numbers: Float32Array): void {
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
