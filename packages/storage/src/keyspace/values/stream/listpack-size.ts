/**
 * How many bytes Redis needs for an element of a listpack. It begins a new part of a stream by that measure, and trimming by
 * whole parts shows where they begin.
 */
import { INTEGER_TEXT_BYTES_MAX, isCanonicalInteger } from "../canonical-integer.ts";

/** Bytes of a listpack without elements. */
export const LISTPACK_EMPTY_BYTES = 7;

/** The largest integers by the bytes that they take; below 0 one more fits, as ever. */
const INTEGER_SIZES: readonly (readonly [max: number, bytes: number])[] = [
  [0xfff, 2],
  [0x7fff, 3],
  [0x7fffff, 4],
  [0x7fffffff, 5],
];
const TINY_MAX = 127;
const INTEGER_BYTES_MAX = 9;
/** Integers with more digits take the most bytes. */
const DIGITS_COUNTED = 11;
/** The longest strings by the bytes of the length in front of them. */
const SHORT_MAX = 63;
const MIDDLE_MAX = 4095;
/** The longest elements by the bytes of the length behind them. */
const BACK_LENGTHS: readonly number[] = [127, 16_382, 2_097_150, 268_435_454];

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
  const place = BACK_LENGTHS.findIndex((max) => element <= max);
  return element + (place === -1 ? BACK_LENGTHS.length : place) + 1;
}

function integerBytes(value: number): number {
  if (value >= 0 && value <= TINY_MAX) return 1;
  const size = value < 0 ? -value - 1 : value;
  return INTEGER_SIZES.find(([max]) => size <= max)?.[1] ?? INTEGER_BYTES_MAX;
}

function readInteger(buffer: Uint8Array, start: number, end: number): number {
  const isNegative = buffer[start] === 0x2d;
  let value = 0;
  for (let at = isNegative ? start + 1 : start; at < end; at += 1) {
    value = value * 10 + buffer[at] - 0x30;
  }
  return isNegative ? -value : value;
}
