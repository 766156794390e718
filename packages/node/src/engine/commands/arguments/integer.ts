/**
 * 64-bit integers in the syntax of Redis: an optional minus, and no plus, whitespace or leading zeros. Small values are
 * doubles, and the rest are BigInt.
 */
import type { Argv } from "../../resp/argv.ts";

export const INT64_MAX = 9_223_372_036_854_775_807n;
export const INT64_MIN = -9_223_372_036_854_775_808n;

/** Integers of up to this many digits are exact as doubles. */
const SAFE_DIGITS = 15;
const INT64_DIGITS_MAX = 19;
const MINUS = 0x2d;
const ZERO = 0x30;

/** Parses an integer of at most 15 digits, or returns NaN. It allocates nothing, so try it before `parseInt64`. */
export function parseSmallInteger(buffer: Uint8Array, start: number, end: number): number {
  let at = start;
  const negative = at < end && buffer[at] === MINUS;
  if (negative) at++;
  const digits = end - at;
  if (digits < 1 || digits > SAFE_DIGITS) return NaN;
  if (buffer[at] === ZERO && (digits > 1 || negative)) return NaN;
  let value = 0;
  for (; at < end; at++) {
    const digit = buffer[at] - ZERO;
    if (digit < 0 || digit > 9) return NaN;
    value = value * 10 + digit;
  }
  return negative ? -value : value;
}

/** Returns null if `buffer[start, end)` is malformed or out of range. */
export function parseInt64(buffer: Uint8Array, start: number, end: number): bigint | null {
  let at = start;
  const negative = at < end && buffer[at] === MINUS;
  if (negative) at++;
  const digits = end - at;
  if (digits < 1 || digits > INT64_DIGITS_MAX) return null;
  if (buffer[at] === ZERO && (digits > 1 || negative)) return null;
  let value = 0n;
  for (; at < end; at++) {
    const digit = buffer[at] - ZERO;
    if (digit < 0 || digit > 9) return null;
    value = value * 10n + BigInt(digit);
  }
  if (negative) value = -value;
  return value < INT64_MIN || value > INT64_MAX ? null : value;
}

/** Returns a number for up to 15 digits, a BigInt for more, and null for anything but a 64-bit integer. */
export function parseInteger(
  buffer: Uint8Array,
  start: number,
  end: number,
): number | bigint | null {
  const small = parseSmallInteger(buffer, start, end);
  return Number.isNaN(small) ? parseInt64(buffer, start, end) : small;
}

/** Returns the length of a safe integer in decimal, including its sign. */
export function decimalLength(value: number): number {
  let rest = Math.abs(value);
  let length = value < 0 ? 2 : 1;
  while (rest >= 10) {
    rest = Math.floor(rest / 10);
    length++;
  }
  return length;
}

/** Writes a safe integer in decimal. `length` must come from `decimalLength`. */
export function writeDecimal(out: Uint8Array, start: number, length: number, value: number): void {
  let rest = Math.abs(value);
  const first = value < 0 ? start + 1 : start;
  if (value < 0) out[start] = MINUS;
  for (let at = start + length - 1; at >= first; at--) {
    const next = Math.floor(rest / 10);
    out[at] = ZERO + (rest - next * 10);
    rest = next;
  }
}

/** The error for -2^63 where a command negates its argument. */
export const NOT_NEGATABLE: string = `ERR value is out of range, value must between ${INT64_MIN + 1n} and ${-(INT64_MIN + 1n)}`;

/** Returns the 64-bit integer at argument `index`, which is rounded above 2^53, or NaN if it is missing or invalid. */
export function integerAt(argv: Argv, index: number): number {
  if (index >= argv.count) return NaN;
  return Number(parseInteger(argv.buffer, argv.starts[index], argv.ends[index]) ?? NaN);
}
