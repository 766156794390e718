/**
 * Parses floats like C's strtold, with Redis's restrictions:
 *
 *   [+-] digits [. digits] [e[+-]digits]
 *   [+-] 0x hexdigits [. hexdigits] [p[+-]digits]
 *   [+-] inf | infinity
 *
 * Whitespace, trailing characters and NaN are rejected. So are values that overflow an extended float or underflow to
 * zero.
 */
import { byteString } from "../../resp/byte-strings.ts";
import { infinity, isInfinite, roundToExtended, type ExtendedFloat } from "./extended-float.ts";

/** The longest text of a float, from Redis's MAX_LONG_DOUBLE_CHARS. */
export const FLOAT_BYTES_MAX: number = 5 * 1024 - 1;

const DECIMAL = /^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d+))?$/;
const HEXADECIMAL = /^([+-]?)0[xX]([\da-fA-F]*)(?:\.([\da-fA-F]*))?(?:[pP]([+-]?\d+))?$/;
const INFINITY = /^([+-]?)inf(?:inity)?$/i;

/** Magnitudes beyond these bounds overflow or underflow, whatever the digits are. */
const DECIMAL_EXPONENT_MAX = 4940;
const DECIMAL_EXPONENT_MIN = -4970;
const BINARY_EXPONENT_MAX = 16500;

const POWERS_OF_TEN = Array.from({ length: 32 }, (_, power) => 10n ** BigInt(power));

export const EXTENDED_ZERO: ExtendedFloat = { negative: false, mantissa: 0n, exponent: 0 };

/** Parses `buffer[start, end)`. Returns null where Redis reports an invalid float. */
export function readExtended(buffer: Uint8Array, start: number, end: number): ExtendedFloat | null {
  if (end - start > FLOAT_BYTES_MAX) return null;
  return parseExtended(byteString(buffer, start, end));
}

/** Parses a latin1 string. Returns null where Redis reports an invalid float. */
export function parseExtended(text: string): ExtendedFloat | null {
  if (text.length === 0 || text.length > FLOAT_BYTES_MAX) return null;
  const decimal = DECIMAL.exec(text);
  if (decimal !== null) return readDecimal(toParts(decimal));
  const infinite = INFINITY.exec(text);
  if (infinite !== null) return infinity(infinite[1] === "-");
  const hexadecimal = HEXADECIMAL.exec(text);
  return hexadecimal === null ? null : readHexadecimal(toParts(hexadecimal));
}

interface Parts {
  readonly negative: boolean;
  readonly whole: string;
  readonly fraction: string;
  readonly exponent: number;
}

function toParts(match: RegExpExecArray): Parts {
  return {
    negative: match[1] === "-",
    whole: match[2] ?? "",
    fraction: match[3] ?? "",
    exponent: Number(match[4] ?? "0"),
  };
}

function readDecimal({ negative, whole, fraction, exponent }: Parts): ExtendedFloat | null {
  const digits = whole + fraction;
  if (digits === "") return null;
  const significant = digits.replace(/^0+/, "");
  if (significant === "") return roundToExtended(negative, ONE_ZERO);
  const scale = exponent - fraction.length;
  const magnitude = scale + significant.length;
  if (magnitude > DECIMAL_EXPONENT_MAX || magnitude < DECIMAL_EXPONENT_MIN) return null;
  const numerator = BigInt(significant);
  const power = POWERS_OF_TEN.at(Math.abs(scale)) ?? 10n ** BigInt(Math.abs(scale));
  return acceptRounded(
    scale >= 0
      ? roundToExtended(negative, { numerator: numerator * power, denominator: 1n, exponent: 0 })
      : roundToExtended(negative, { numerator, denominator: power, exponent: 0 }),
  );
}

function readHexadecimal({ negative, whole, fraction, exponent }: Parts): ExtendedFloat | null {
  const digits = whole + fraction;
  if (digits === "") return null;
  const significant = digits.replace(/^0+/, "");
  if (significant === "") return roundToExtended(negative, ONE_ZERO);
  const scale = exponent - fraction.length * 4;
  const magnitude = scale + significant.length * 4;
  if (Math.abs(magnitude) > BINARY_EXPONENT_MAX) return null;
  const numerator = BigInt(`0x${significant}`);
  return acceptRounded(roundToExtended(negative, { numerator, denominator: 1n, exponent: scale }));
}

const ONE_ZERO = { numerator: 0n, denominator: 1n, exponent: 0 } as const;

/** strtold reports a range error for overflow and underflow, and Redis then rejects the value. */
function acceptRounded(value: ExtendedFloat): ExtendedFloat | null {
  return isInfinite(value) || value.mantissa === 0n ? null : value;
}
