/** Reads the runs of a sparse HyperLogLog. What a client stored may be damaged: every reader says whether it was whole. */
import { REGISTERS } from "./layout.ts";

const LONG_ZEROS = 0x40;
const VALUES = 0x80;

export const RUN_VALUE_MAX = 32;
export const RUN_VALUES_MAX = 4;
const SHORT_ZEROS_MAX = 64;

/** The value of the registers that the run beginning with `byte` is about. */
export function runValue(byte: number): number {
  return byte < VALUES ? 0 : ((byte >>> 2) & 0x1f) + 1;
}

/** The bytes of such a run. */
export function runBytes(byte: number): number {
  return (byte & 0xc0) === LONG_ZEROS ? 2 : 1;
}

/** How many registers it is about; `next` is the byte behind the first. */
export function runLength(byte: number, next: number): number {
  if (byte >= VALUES) return (byte & 0x03) + 1;
  return byte < LONG_ZEROS ? byte + 1 : (((byte & 0x3f) << 8) | next) + 1;
}

/** Writes a run of up to 4 registers of a value from 1 to 32; returns where the next one goes. */
export function writeValues(buffer: Uint8Array, at: number, value: number, length: number): number {
  buffer[at] = VALUES | ((value - 1) << 2) | (length - 1);
  return at + 1;
}

/** Writes a run of zeros, in as few bytes as it takes; none for none. */
export function writeZeros(buffer: Uint8Array, at: number, length: number): number {
  if (length === 0) return at;
  if (length <= SHORT_ZEROS_MAX) {
    buffer[at] = length - 1;
    return at + 1;
  }
  buffer[at] = LONG_ZEROS | ((length - 1) >>> 8);
  buffer[at + 1] = (length - 1) & 0xff;
  return at + 2;
}

/**
 * Calls `visit` with the value, the first register and the length of each run in `buffer[start, end)`. False when they are
 * about more or fewer registers than there are; runs beyond the last register are not visited.
 */
export function visitRuns(
  buffer: Uint8Array,
  start: number,
  end: number,
  visit: (value: number, first: number, length: number) => void,
): boolean {
  let first = 0;
  let at = start;
  while (at < end) {
    const byte = buffer[at];
    const length = runLength(byte, at + 1 < end ? buffer[at + 1] : 0);
    if (first + length > REGISTERS) return false;
    visit(runValue(byte), first, length);
    first += length;
    at += runBytes(byte);
  }
  return first === REGISTERS;
}
