/** The dense encoding: packed 6-bit registers. `start` is the offset of the first one. */
import { bitKernel } from "../algorithms/bit-kernel.ts";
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

const PACKED_BYTES = (REGISTERS * 6) / 8;

/** The highest value of each register in several HyperLogLogs, one byte each. It is valid until the next use of the bit kernel. */
export class RegisterUnion {
  readonly #kernel = bitKernel();
  readonly bytes: Uint8Array = this.#kernel.memory.subarray(0, REGISTERS).fill(0);

  addDense(buffer: Uint8Array, start: number): void {
    this.#kernel.load(REGISTERS, PACKED_BYTES, buffer, start, start + PACKED_BYTES);
    this.#kernel.functions.raiseRegisters(0, REGISTERS, REGISTERS);
  }

  /** Adds to `histogram` how many registers have each value. One pass per value is faster than incrementing a counter per register. */
  count(histogram: Int32Array): void {
    const { functions } = this.#kernel;
    for (let value = 0, left = REGISTERS; value <= REGISTER_MASK && left > 0; value++) {
      const count = functions.countBytes(0, REGISTERS, value);
      histogram[value] += count;
      left -= count;
    }
  }
}

/** Adds to `histogram` how many registers have each value. */
export function countDense(histogram: Int32Array, buffer: Uint8Array, start: number): void {
  const union = new RegisterUnion();
  union.addDense(buffer, start);
  union.count(histogram);
}
