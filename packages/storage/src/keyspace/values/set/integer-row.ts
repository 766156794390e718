/** The intset encoding: distinct integers in ascending order, little-endian, all as wide as the widest needs (2, 4 or 8 bytes). */
import type { Int64 } from "./int64.ts";

const WIDTH_MAX = 8;

/** The bytes that an integer needs. */
export function widthOf({ high, low }: Int64): number {
  if (high !== low >> 31) return WIDTH_MAX;
  return low === (low << 16) >> 16 ? 2 : 4;
}

export function readInteger(buffer: Uint8Array, at: number, width: number, into: Int64): void {
  if (width === 2) {
    into.low = ((buffer[at] | (buffer[at + 1] << 8)) << 16) >> 16;
  } else {
    into.low = readWord(buffer, at);
  }
  into.high = width === WIDTH_MAX ? readWord(buffer, at + 4) : into.low >> 31;
}

export function writeInteger(buffer: Uint8Array, at: number, width: number, value: Int64): void {
  writeHalf(buffer, at, value.low);
  if (width === 2) return;
  writeHalf(buffer, at + 2, value.low >> 16);
  if (width === 4) return;
  writeHalf(buffer, at + 4, value.high);
  writeHalf(buffer, at + 6, value.high >> 16);
}

/** Returns the index of an integer in `buffer[start, end)`, or -1 minus its insertion point. `probe` is scratch space. */
export function findInteger(
  buffer: Uint8Array,
  start: number,
  end: number,
  width: number,
  value: Int64,
  probe: Int64,
): number {
  let low = 0;
  let high = (end - start) / width - 1;
  while (low <= high) {
    const middle = (low + high) >>> 1;
    readInteger(buffer, start + middle * width, width, probe);
    const order = orderOf(probe, value);
    if (order === 0) return middle;
    if (order < 0) low = middle + 1;
    else high = middle - 1;
  }
  return -1 - low;
}

/** Whether the bytes are complete integers in strictly ascending order. The last argument is scratch space. */
export function areIntegersInOrder(
  buffer: Uint8Array,
  start: number,
  end: number,
  width: number,
  [before, integer]: readonly [Int64, Int64],
): boolean {
  if ((end - start) % width !== 0) return false;
  readInteger(buffer, start, width, before);
  for (let at = start + width; at < end; at += width) {
    readInteger(buffer, at, width, integer);
    if (orderOf(before, integer) >= 0) return false;
    before.high = integer.high;
    before.low = integer.low;
  }
  return true;
}

/** Re-encodes the integers with a larger width. */
export function widened(row: Uint8Array, width: number, wider: number, integer: Int64): Buffer {
  const result = Buffer.allocUnsafeSlow((row.length / width) * wider);
  for (let from = 0, to = 0; from < row.length; from += width, to += wider) {
    readInteger(row, from, width, integer);
    writeInteger(result, to, wider, integer);
  }
  return result;
}

function orderOf(left: Int64, right: Int64): number {
  return left.high - right.high || (left.low >>> 0) - (right.low >>> 0);
}

function readWord(buffer: Uint8Array, at: number): number {
  return buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24);
}

function writeHalf(buffer: Uint8Array, at: number, half: number): void {
  buffer[at] = half;
  buffer[at + 1] = half >>> 8;
}
