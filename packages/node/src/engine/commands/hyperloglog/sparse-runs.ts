/** The runs of the sparse encoding. Clients can store arbitrary bytes, so readers must detect corruption. */
import { REGISTERS } from "./layout.ts";

const LONG_ZEROS = 0x40;
const VALUES = 0x80;

export const RUN_VALUE_MAX = 32;
export const RUN_VALUES_MAX = 4;
const SHORT_ZEROS_MAX = 64;

/** Returns the register value of the run that starts with `byte`. */
export function runValue(byte: number): number {
  return byte < VALUES ? 0 : ((byte >>> 2) & 0x1f) + 1;
}

/** Returns the encoded size of the run that starts with `byte`. */
export function runBytes(byte: number): number {
  return (byte & 0xc0) === LONG_ZEROS ? 2 : 1;
}

/** Returns the number of registers in a run, given its first two bytes. */
export function runLength(byte: number, next: number): number {
  if (byte >= VALUES) return (byte & 0x03) + 1;
  return byte < LONG_ZEROS ? byte + 1 : (((byte & 0x3f) << 8) | next) + 1;
}

/** Writes a run of up to 4 registers with a value from 1 to 32, and returns the next offset. */
export function writeValues(buffer: Uint8Array, at: number, value: number, length: number): number {
  buffer[at] = VALUES | ((value - 1) << 2) | (length - 1);
  return at + 1;
}

/** Writes a run of zeros in the shortest form, and returns the next offset. */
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
 * Calls `visit` for each run in `buffer[start, end)`. Returns false unless the runs cover exactly `REGISTERS`
 * registers. Runs past the last register are not visited.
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
