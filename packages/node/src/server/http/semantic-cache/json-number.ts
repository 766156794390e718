/**
 * Reads a number of JSON for 32 bits: `-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?`. Its first nine digits count, which is as many as it
 * takes to tell all numbers of 32 bits apart, and fit into a whole number: one with more digits may get the neighbour of the nearest.
 */

const DIGITS_MAX = 9;
/** The largest power of ten that a double holds exactly. */
const EXACT_POWER_MAX = 22;
const POWERS = Float64Array.from({ length: EXACT_POWER_MAX + 1 }, (_, power) => 10 ** power);

const MINUS = 0x2d;
const PLUS = 0x2b;
const POINT = 0x2e;
const ZERO = 0x30;
const SMALL_E = 0x65;
const TO_SMALL = 0x20;

/** Where the number that was read last ends; -1: it was none. */
export let numberEnd = -1;

/** All it counts is in variables of its own: it is called thousands of times for a body. */
export function readNumber(bytes: Uint8Array, start: number): number {
  numberEnd = -1;
  const wholeAt = bytes[start] === MINUS ? start + 1 : start;
  let at = wholeAt;
  let whole = 0;
  let digits = 0;
  let power = 0;
  let digit = bytes[at] - ZERO;
  for (; digit >= 0 && digit <= 9; digit = bytes[++at] - ZERO) {
    if (digits === DIGITS_MAX) {
      power++;
    } else {
      whole = (whole * 10 + digit) | 0;
      // Zeros before the first other digit are none.
      if (whole > 0) digits++;
    }
  }
  if (at === wholeAt || (bytes[wholeAt] === ZERO && at > wholeAt + 1)) return 0;
  if (bytes[at] === POINT) {
    const fractionAt = ++at;
    digit = bytes[at] - ZERO;
    for (; digit >= 0 && digit <= 9 && digits < DIGITS_MAX; digit = bytes[++at] - ZERO) {
      whole = (whole * 10 + digit) | 0;
      power--;
      if (whole > 0) digits++;
    }
    while (digit >= 0 && digit <= 9) digit = bytes[++at] - ZERO;
    if (at === fractionAt) return 0;
  }
  numberEnd = at;
  if ((bytes[at] | TO_SMALL) === SMALL_E) power += readExponent(bytes, at + 1);
  const size = scaled(whole, power);
  return wholeAt === start ? size : -size;
}

/** Moves `numberEnd` behind it. */
function readExponent(bytes: Uint8Array, start: number): number {
  const sign = bytes[start];
  const digitsAt = sign === MINUS || sign === PLUS ? start + 1 : start;
  let at = digitsAt;
  let exponent = 0;
  for (; bytes[at] >= ZERO && bytes[at] <= ZERO + 9; at++)
    exponent = exponent * 10 + bytes[at] - ZERO;
  numberEnd = at === digitsAt ? -1 : at;
  return sign === MINUS ? -exponent : exponent;
}

function scaled(whole: number, power: number): number {
  if (whole === 0) return 0;
  if (power < -EXACT_POWER_MAX || power > EXACT_POWER_MAX) return whole * 10 ** power;
  return power < 0 ? whole / POWERS[-power] : whole * POWERS[power];
}
