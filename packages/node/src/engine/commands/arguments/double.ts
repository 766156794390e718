/**
 * Parses doubles as Redis does with C's `strtod`: decimals, hexadecimals with a binary exponent, and infinity.
 * Whitespace, trailing characters and NaN are rejected.
 */
import { compareBytes } from "@ferrite/storage";

const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/;
const HEXADECIMAL = /^([+-]?)0[xX]([\da-fA-F]*)(?:\.([\da-fA-F]*))?(?:[pP]([+-]?\d+))?$/;
const INFINITY = /^([+-]?)inf(?:inity)?$/i;
const BITS_PER_DIGIT = 4;
const INF = Buffer.from("inf");
const PLUS = 0x2b;
const MINUS = 0x2d;
const POINT = 0x2e;
const DIGIT_0 = 0x30;
const DIGIT_9 = 0x39;
/** Higher powers of ten are not exact as doubles. */
const PLAIN_DIGITS_MAX = 22;
const POWERS_OF_TEN: readonly number[] = Array.from(
  { length: PLAIN_DIGITS_MAX + 1 },
  (_, exponent) => Number(`1e${exponent}`),
);
/** Powers of two with exponents up to this magnitude are normal doubles. */
const EXPONENT_MAX = 1000;

/** Parses `buffer[start, end)`. Returns NaN if it is malformed, overflows or underflows. */
export function parseDouble(buffer: Buffer, start: number, end: number): number {
  const plain = parsePlain(buffer, start, end);
  if (!Number.isNaN(plain)) return plain;
  if (isInfinity(buffer, start, end)) return buffer[start] === MINUS ? -Infinity : Infinity;
  const text = buffer.toString("latin1", start, end);
  const value = readDouble(text);
  const isRounded = Number.isFinite(value) ? value === 0 && hasDigit(text) : !INFINITY.test(text);
  return isRounded ? NaN : value;
}

/** Recognizes "-inf" and "+inf", the usual bounds of a range, without creating a string. */
function isInfinity(buffer: Buffer, start: number, end: number): boolean {
  const hasSign = buffer[start] === MINUS || buffer[start] === PLUS;
  return (
    end - start === 4 && hasSign && compareBytes(buffer, start + 1, end, INF, 0, INF.length) === 0
  );
}

/** The allocation-free path for decimals without an exponent whose digits form a safe integer. Returns NaN for anything else. */
function parsePlain(buffer: Buffer, start: number, end: number): number {
  const isNegative = buffer[start] === MINUS;
  const first = isNegative ? start + 1 : start;
  let digits = 0;
  let value = 0;
  let point = end;
  for (let at = first; at < end; at++) {
    const byte = buffer[at];
    if (byte === POINT && point === end) point = at;
    else if (byte >= DIGIT_0 && byte <= DIGIT_9) {
      value = value * 10 + (byte - DIGIT_0);
      digits++;
    } else return NaN;
  }
  if (digits === 0 || digits > PLAIN_DIGITS_MAX || value > Number.MAX_SAFE_INTEGER) return NaN;
  // Both operands are exact, so the quotient is correctly rounded.
  if (point < end - 1) value /= POWERS_OF_TEN[end - 1 - point];
  return isNegative ? -value : value;
}

/** Returns NaN for malformed text, infinity on overflow, and 0 on underflow. */
export function readDouble(text: string): number {
  if (DECIMAL.test(text)) return Number(text);
  const infinite = INFINITY.exec(text);
  if (infinite !== null) return infinite[1] === "-" ? -Infinity : Infinity;
  const hexadecimal = HEXADECIMAL.exec(text);
  return hexadecimal === null ? NaN : readHexadecimal(hexadecimal);
}

function readHexadecimal([
  ,
  sign,
  whole = "",
  fraction = "",
  exponent = "0",
]: RegExpExecArray): number {
  if (whole === "" && fraction === "") return NaN;
  const mantissa = Number(BigInt(`0x${whole}${fraction}`));
  let scale = Number(exponent) - fraction.length * BITS_PER_DIGIT;
  let value = sign === "-" ? -mantissa : mantissa;
  // Scale in steps, because `2 ** scale` alone may be out of range although the product is not.
  while (scale !== 0 && value !== 0 && Number.isFinite(value)) {
    const step = Math.max(-EXPONENT_MAX, Math.min(EXPONENT_MAX, scale));
    value *= 2 ** step;
    scale -= step;
  }
  return value;
}

/** Whether the mantissa has a nonzero digit. */
function hasDigit(text: string): boolean {
  return /^[+-]?0x/i.test(text)
    ? /^[^pP]*[1-9a-fA-F]/.test(text.slice(text.search(/x/i)))
    : /^[^eE]*[1-9]/.test(text);
}
