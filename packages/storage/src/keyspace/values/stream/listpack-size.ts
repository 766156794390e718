/**
 * Computes the size of an element in a Redis listpack. Redis starts a new stream node by that size, and approximate trimming makes the node
 * boundaries visible to clients.
 */
import { INTEGER_TEXT_BYTES_MAX, isCanonicalInteger } from "../canonical-integer.ts";

/** Bytes of a listpack without elements. */
export const LISTPACK_EMPTY_BYTES = 7;

const TINY_MAX = 127;
const INTEGER_BYTES_MAX = 9;
/** Longer integers always take the widest encoding. */
const DIGITS_COUNTED = 11;
/** The longest strings with a length header of one and of two bytes. */
const SHORT_MAX = 63;
const MIDDLE_MAX = 4095;

export function listpackIntegerBytes(value: number): number {
  return integerBytes(value) + 1;
}

export function listpackStringBytes(buffer: Uint8Array, start: number, end: number): number {
  const length = end - start;
  if (length <= INTEGER_TEXT_BYTES_MAX && isCanonicalInteger(buffer, start, end)) {
    return length > DIGITS_COUNTED
      ? INTEGER_BYTES_MAX + 1
      : listpackIntegerBytes(readInteger(buffer, start, end));
  }
  const front = length <= SHORT_MAX ? 1 : length <= MIDDLE_MAX ? 2 : 5;
  const element = front + length;
  return element + backLengthBytes(element);
}

/** The size of the trailing length (backlen) of an element. */
function backLengthBytes(element: number): number {
  if (element <= 127) return 1;
  if (element <= 16_382) return 2;
  if (element <= 2_097_150) return 3;
  return element <= 268_435_454 ? 4 : 5;
}

function integerBytes(value: number): number {
  if (value >= 0 && value <= TINY_MAX) return 1;
  const size = value < 0 ? -value - 1 : value;
  if (size <= 0xfff) return 2;
  if (size <= 0x7fff) return 3;
  if (size <= 0x7fffff) return 4;
  return size <= 0x7fffffff ? 5 : INTEGER_BYTES_MAX;
}

function readInteger(buffer: Uint8Array, start: number, end: number): number {
  const isNegative = buffer[start] === 0x2d;
  let value = 0;
  for (let at = isNegative ? start + 1 : start; at < end; at += 1) {
    value = value * 10 + buffer[at] - 0x30;
  }
  return isNegative ? -value : value;
}
