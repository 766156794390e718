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

/** Merges the registers into `highest` by maximum. Four registers take three bytes. */
export function mergeDense(highest: Uint8Array, buffer: Uint8Array, start: number): void {
  let at = start;
  for (let index = 0; index < REGISTERS; index += 4, at += 3) {
    const four = buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16);
    if (four === 0) continue;
    raise(highest, index, four & REGISTER_MASK);
    raise(highest, index + 1, (four >>> 6) & REGISTER_MASK);
    raise(highest, index + 2, (four >>> 12) & REGISTER_MASK);
    raise(highest, index + 3, four >>> 18);
  }
}

function raise(highest: Uint8Array, index: number, value: number): void {
  if (value > highest[index]) highest[index] = value;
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
