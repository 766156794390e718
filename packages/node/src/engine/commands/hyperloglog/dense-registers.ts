/** The dense encoding: packed 6-bit registers. `start` is the offset of the first one. */
import { REGISTERS } from "./layout.ts";

const REGISTER_MASK = 0x3f;

export function readRegister(buffer: Uint8Array, start: number, index: number): number {
  const bit = index * 6;
  const at = start + (bit >>> 3);
  const shift = bit & 7;
  if (shift <= 2) return (buffer[at] >>> shift) & REGISTER_MASK;
  return ((buffer[at] | (buffer[at + 1] << 8)) >>> shift) & REGISTER_MASK;
}

export function writeRegister(
  buffer: Uint8Array,
  start: number,
  index: number,
  value: number,
): void {
  const bit = index * 6;
  const at = start + (bit >>> 3);
  const shift = bit & 7;
  buffer[at] = (buffer[at] & ~(REGISTER_MASK << shift)) | (value << shift);
  if (shift > 2) {
    const rest = 8 - shift;
    buffer[at + 1] = (buffer[at + 1] & ~(REGISTER_MASK >>> rest)) | (value >>> rest);
  }
}

const HIGH_BITS = 0x80808080;

/** The highest value of each register in several HyperLogLogs, one byte each. */
export class RegisterUnion {
  readonly bytes: Uint8Array = new Uint8Array(REGISTERS);
  readonly #words = new DataView(this.bytes.buffer);

  /** Four registers take three bytes, and are compared in one word without a branch. */
  addDense(buffer: Uint8Array, start: number): void {
    const words = this.#words;
    for (let index = 0, at = start; index < REGISTERS; index += 4, at += 3) {
      const four = buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16);
      const halves = (four & 0xfff) | ((four & 0xfff000) << 4);
      const theirs = (halves & 0x003f003f) | ((halves & 0x0fc00fc0) << 2);
      // Each byte of `excess` is 128 plus the amount by which the union is higher.
      const excess = ((words.getInt32(index, true) | HIGH_BITS) - theirs) | 0;
      const isHigher = excess & HIGH_BITS;
      words.setInt32(index, theirs + (excess & (isHigher - (isHigher >>> 7))), true);
    }
  }

  /** Adds to `histogram` how many registers have each value. */
  count(histogram: Int32Array): void {
    const words = this.#words;
    let zeros = 0;
    for (let index = 0; index < REGISTERS; index += 4) {
      const four = words.getInt32(index, true);
      if (four === 0) {
        zeros += 4;
        continue;
      }
      histogram[four & REGISTER_MASK]++;
      histogram[(four >>> 8) & REGISTER_MASK]++;
      histogram[(four >>> 16) & REGISTER_MASK]++;
      histogram[four >>> 24]++;
    }
    histogram[0] += zeros;
  }
}

/** Adds to `histogram` how many registers have each value. */
export function countDense(histogram: Int32Array, buffer: Uint8Array, start: number): void {
  let at = start;
  for (let index = 0; index < REGISTERS; index += 4, at += 3) {
    const four = buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16);
    histogram[four & REGISTER_MASK]++;
    histogram[(four >>> 6) & REGISTER_MASK]++;
    histogram[(four >>> 12) & REGISTER_MASK]++;
    histogram[four >>> 18]++;
  }
}
