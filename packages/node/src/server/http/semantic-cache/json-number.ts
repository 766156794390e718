/**
 * Parses a JSON number for use as a float32: `-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?`. Only nine significant digits
 * count, which identify any float32 and fit an int32. A longer number may round to the neighbour of the nearest
 * float32.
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

/** The end of the last number read, or -1 if it was invalid. */
export let numberEnd = -1;

/** Keeps its state in local variables, because it runs thousands of times per body. */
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
      // Leading zeros are not significant.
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

/** Advances `numberEnd` past the exponent. */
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
