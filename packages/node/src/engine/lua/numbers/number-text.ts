/** Converts between numbers and text as Lua 5.1 does through C. */
import { spendWork } from "../values/meter.ts";
import { splitDouble, timesPowerOfTwo } from "./elementary.ts";

/** Lua formats numbers with %.14g. */
const DIGITS = 14;
const PLAIN_MIN = 1e-4;
const PLAIN_MAX = 1e14;
const SHORT_MAX = 1e4;
const SHORT_PARTS = 2 ** 10;
/** A rounding tie has 15 digits, and so at most 18 binary fraction digits. */
const TIED_PARTS = 2 ** 20;

/** Formats like `tostring`. */
export function formatNumber(value: number): string {
  const magnitude = Math.abs(value);
  if (Number.isInteger(value) && magnitude < PLAIN_MAX) {
    return value === 0 && 1 / value < 0 ? "-0" : String(value);
  }
  if (magnitude >= PLAIN_MIN && magnitude < PLAIN_MAX) {
    // Such a number has at most 14 digits, so its shortest form is exact.
    if (magnitude < SHORT_MAX && Number.isInteger(value * SHORT_PARTS)) return String(value);
    if (!Number.isInteger(value * TIED_PARTS)) {
      const text = value.toPrecision(DIGITS);
      if (!text.includes("e")) return withoutZeros(text);
    }
  }
  return formatGeneral(value, DIGITS, false);
}

/** C's %g, with its sign. `keepsZeros` is the flag #. */
export function formatGeneral(value: number, precision: number, keepsZeros: boolean): string {
  if (!Number.isFinite(value)) return formatInfinite(value);
  const sign = isNegative(value) ? "-" : "";
  const count = Math.max(precision, 1);
  const { digits, exponent } = significantDigits(Math.abs(value), count);
  if (exponent < -4 || exponent >= count) {
    return sign + exponential(keepsZeros ? digits : withoutLastZeros(digits), exponent, keepsZeros);
  }
  const whole = exponent < 0 ? "0" : digits.slice(0, exponent + 1);
  const lead = exponent < 0 ? "0".repeat(-exponent - 1) : "";
  const fraction = lead + digits.slice(Math.max(exponent + 1, 0));
  const kept = keepsZeros ? fraction : withoutLastZeros(fraction, 0);
  return sign + whole + (kept !== "" || keepsZeros ? "." : "") + kept;
}

/** C's %f. */
export function formatFixed(value: number, precision: number, keepsPoint: boolean): string {
  if (!Number.isFinite(value)) return formatInfinite(value);
  const digits = scaledDigits(Math.abs(value), precision).padStart(precision + 1, "0");
  const whole = digits.slice(0, digits.length - precision);
  const fraction = digits.slice(digits.length - precision);
  const point = precision > 0 || keepsPoint ? "." : "";
  return (isNegative(value) ? "-" : "") + whole + point + fraction;
}

/** C's %e. */
export function formatExponential(value: number, precision: number, keepsPoint: boolean): string {
  if (!Number.isFinite(value)) return formatInfinite(value);
  const { digits, exponent } = significantDigits(Math.abs(value), precision + 1);
  return (isNegative(value) ? "-" : "") + exponential(digits, exponent, keepsPoint);
}

/** C prints the sign of NaN, and 0/0 is negative on x86. */
function formatInfinite(value: number): string {
  if (Number.isNaN(value)) return "-nan";
  return value > 0 ? "inf" : "-inf";
}

function isNegative(value: number): boolean {
  return value < 0 || (value === 0 && 1 / value < 0);
}

function exponential(digits: string, exponent: number, keepsPoint: boolean): string {
  const fraction = digits.slice(1);
  const point = fraction !== "" || keepsPoint ? "." : "";
  const power = String(Math.abs(exponent)).padStart(2, "0");
  return `${digits[0]}${point}${fraction}e${exponent < 0 ? "-" : "+"}${power}`;
}

function withoutLastZeros(digits: string, least = 1): string {
  let end = digits.length;
  while (end > least && digits.endsWith("0", end)) end--;
  return digits.slice(0, end);
}

/** Strips trailing zeros of the fraction, and the point if none is left. */
function withoutZeros(text: string): string {
  if (!text.includes(".")) return text;
  const trimmed = withoutLastZeros(text);
  return trimmed.endsWith(".") ? trimmed.slice(0, -1) : trimmed;
}

const MANTISSA_BITS = 52;
/** The base cost of scaling; large exponents add to it. */
const SCALING_WORK = 40;
const double = new DataView(new ArrayBuffer(8));
/** The powers of ten that are exact doubles. */
const POWERS_OF_TEN = Array.from({ length: 23 }, (_, exponent) => Number(`1e${exponent}`));

/**
 * The digits of `magnitude` * 10^`decimals`, rounded exactly, with ties to even as in C and unlike `toPrecision` and `toFixed`.
 * `magnitude` must be finite and not negative.
 */
function scaledDigits(magnitude: number, decimals: number): string {
  double.setFloat64(0, magnitude);
  const exponent = double.getUint32(0) >>> (MANTISSA_BITS - 32);
  const power = Math.max(exponent, 1) - 1023 - MANTISSA_BITS;
  spendWork(SCALING_WORK + (Math.abs(power) >>> 3));
  if (decimals >= 0 && decimals < POWERS_OF_TEN.length) {
    // Every half below 2^52 is a double, so rounding the product can reach a tie but cannot cross one.
    const scaled = magnitude * POWERS_OF_TEN[decimals];
    const rounded = Math.round(scaled);
    if (scaled < 2 ** MANTISSA_BITS && rounded - scaled !== 0.5) return String(rounded);
  }
  let numerator = splitDouble(magnitude).mantissa;
  let denominator = 1n;
  if (decimals >= 0) numerator *= 10n ** BigInt(decimals);
  else denominator = 10n ** BigInt(-decimals);
  if (power >= 0) numerator <<= BigInt(power);
  else denominator <<= BigInt(-power);
  const quotient = numerator / denominator;
  const twice = (numerator % denominator) * 2n;
  const isUp = twice > denominator || (twice === denominator && (quotient & 1n) === 1n);
  return String(isUp ? quotient + 1n : quotient);
}

interface Digits {
  readonly digits: string;
  /** The power of ten of the first digit. */
  readonly exponent: number;
}

/** Rounds to `count` significant digits. */
function significantDigits(magnitude: number, count: number): Digits {
  if (magnitude === 0) return { digits: "0".repeat(count), exponent: 0 };
  // The shortest form can have an exponent one too high, so start one lower.
  let exponent = Number(magnitude.toExponential().split("e")[1]) - 1;
  for (;;) {
    const digits = scaledDigits(magnitude, count - 1 - exponent);
    if (digits.length <= count) return { digits, exponent };
    exponent++;
  }
}

/**
 * Parses numbers as Lua 5.1 does through C: surrounding white space, decimals, hexadecimals with a binary exponent,
 * `inf` and `nan`. A zero byte ends the string.
 */
const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/;
const HEXADECIMAL = /^([+-]?)0[xX]([\da-fA-F]*)(?:\.([\da-fA-F]*))?(?:[pP]([+-]?\d+))?$/;
const INFINITE = /^([+-]?)inf(?:inity)?$/i;
const NOT_A_NUMBER = /^[+-]?nan(?:\(\w*\))?$/i;
const BLANKS_BEFORE = /^[ \t\n\v\f\r]+/;
const BLANKS = " \t\n\v\f\r";
/** This many digits are an exact double, and so is the power of ten that divides them. */
const PLAIN_LENGTH_MAX = 15;
const MINUS = 45;
const POINT = 46;

/** Returns undefined if the text is not a number. */
export function parseNumber(text: string): number | undefined {
  const plain = parsePlain(text, 0, text.length);
  if (plain !== undefined) return plain;
  const zero = text.indexOf("\0");
  let end = zero < 0 ? text.length : zero;
  while (end > 0 && BLANKS.includes(text[end - 1])) end--;
  const word = text.slice(0, end).replace(BLANKS_BEFORE, "");
  if (DECIMAL.test(word)) return Number(word);
  const hexadecimal = HEXADECIMAL.exec(word);
  if (hexadecimal !== null) return parseHexadecimal(hexadecimal);
  const infinite = INFINITE.exec(word);
  if (infinite !== null) return infinite[1] === "-" ? -Infinity : Infinity;
  return NOT_A_NUMBER.test(word) ? NaN : undefined;
}

/** Parses a short decimal without an exponent, such as -12.5. Returns undefined for any other text. */
export function parsePlain(text: string, start: number, end: number): number | undefined {
  if (end === start || end - start > PLAIN_LENGTH_MAX) return undefined;
  const first = text.charCodeAt(start) === MINUS ? start + 1 : start;
  let value = 0;
  // 0 until the point.
  let scale = 0;
  for (let at = first; at < end; at++) {
    const code = text.charCodeAt(at);
    if (code >= 48 && code <= 57) {
      value = value * 10 + (code - 48);
      scale *= 10;
    } else if (code === POINT && scale === 0 && at > first) scale = 1;
    else return undefined;
  }
  if (scale > 1) value /= scale;
  if (first === start) return value;
  return first === end ? undefined : -value;
}

function parseHexadecimal(parts: RegExpExecArray): number | undefined {
  const [, sign, whole = "", fraction = "", exponent = "0"] = parts;
  if (whole === "" && fraction === "") return undefined;
  const mantissa = Number(BigInt(`0x${whole}${fraction}`));
  const scale = Number(exponent) - fraction.length * 4;
  return timesPowerOfTwo(sign === "-" ? -mantissa : mantissa, scale);
}
