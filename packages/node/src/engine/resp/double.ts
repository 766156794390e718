/** Doubles as Redis prints them. */

/** Trailing zeros that an integer may have without an exponent. */
const ZEROS_MAX = 7;
/** Decimal places that a number below 0.001 may have without an exponent. */
const PLACES_MAX = 6;
const SMALL_EXPONENT = 4;

/** Whether Redis and JavaScript both print the number with a point and no exponent. It may miss some. */
function isPlainFraction(value: number): boolean {
  const magnitude = Math.abs(value);
  if (magnitude < 1e-3 || Number.isInteger(value)) return false;
  if (magnitude < 1e4) return true;
  const text = String(magnitude);
  return text.length - 1 - text.indexOf(".") <= PLACES_MAX;
}

/**
 * Doubles as Redis prints them: the shortest digits that round-trip, with an exponent only in place of many
 * zeros.
 */
export function shortDecimal(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? "nan" : value > 0 ? "inf" : "-inf";
  if (value === 0) return Object.is(value, -0) ? "-0" : "0";
  if (isPlainFraction(value)) return String(value);
  const sign = value < 0 ? "-" : "";
  const { digits, exponent } = split(Math.abs(value).toExponential());
  const zeros = exponent + 1 - digits.length;
  const isPlain =
    zeros >= 0 ? zeros <= ZEROS_MAX : -zeros <= PLACES_MAX || Math.abs(exponent) < SMALL_EXPONENT;
  return sign + (isPlain ? positional(digits, exponent) : scientific(digits, exponent, 1));
}

const SIGNIFICANT_DIGITS = 17;
const DIGIT_0 = 0x30;
/** Numbers in this range print without an exponent. */
const PLAIN_MIN = 1e-4;
const PLAIN_MAX = 1e17;
const SHORT_MAX = 1e5;
const SHORT_PARTS = 2 ** 10;
/** An exact tie at 17 digits has 18 significant digits, so it is a multiple of 2^-18. Other numbers cannot be ties. */
const TIED_PARTS = 2 ** 18;
/** From this magnitude on, `toFixed` uses an exponent. */
const TO_FIXED_MAX = 1e21;

/**
 * %.17g: 17 significant digits, trailing zeros dropped, an exponent of at least two digits when it is below -4 or
 * above 16. Ties go to the even digit, as C does it and `toPrecision` does not.
 */
export function formatDouble(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? "nan" : value > 0 ? "inf" : "-inf";
  if (Object.is(value, -0)) return "-0";
  if (Number.isSafeInteger(value)) return String(value);
  const magnitude = Math.abs(value);
  if (magnitude >= PLAIN_MIN && magnitude < PLAIN_MAX) {
    // A multiple of 1/1024 below 100,000 has at most 15 digits, so its shortest form is exact.
    if (magnitude < SHORT_MAX && Number.isInteger(value * SHORT_PARTS)) return String(value);
    if (!Number.isInteger(value * TIED_PARTS)) {
      return withoutZeros(value.toPrecision(SIGNIFICANT_DIGITS));
    }
  }
  const sign = value < 0 ? "-" : "";
  const { digits, exponent } = roundDigits(Math.abs(value));
  const trimmed = digits.replace(/(?<!0)0+$/, "");
  const isPlain = exponent >= -4 && exponent < SIGNIFICANT_DIGITS;
  return sign + (isPlain ? positional(trimmed, exponent) : scientific(trimmed, exponent, 2));
}

/** `exponent` is the power of ten of the first digit. */
function positional(digits: string, exponent: number): string {
  if (exponent < 0) return `0.${"0".repeat(-exponent - 1)}${digits}`;
  if (digits.length <= exponent + 1) return digits.padEnd(exponent + 1, "0");
  return `${digits.slice(0, exponent + 1)}.${digits.slice(exponent + 1)}`;
}

function scientific(digits: string, exponent: number, exponentDigitsMin: number): string {
  const power = String(Math.abs(exponent)).padStart(exponentDigitsMin, "0");
  return `${positional(digits, 0)}e${exponent < 0 ? "-" : "+"}${power}`;
}

/** The fewest digits that identify the number, as Redis prints scores and other doubles in replies. */
export function formatScore(value: number): string {
  if (Number.isSafeInteger(value)) return formatDouble(value);
  const isInteger = Number.isInteger(value) && Math.abs(value) <= 2 ** 62;
  return isInteger ? BigInt(value).toString() : shortDecimal(value);
}

/** C's `%.<digits>f`, which rounds ties to even, unlike `toFixed`. `digits` must be at least 1. */
export function formatFixed(value: number, digits: number): string {
  if (!Number.isFinite(value)) return formatDouble(value);
  if (Math.abs(value) >= TO_FIXED_MAX) return `${BigInt(value)}.${"0".repeat(digits)}`;
  const halves = value * 2 ** (digits + 1);
  const mayBeTie = Number.isInteger(halves) && halves % 2 !== 0;
  if (mayBeTie) {
    // A number with n binary fraction digits has exactly n decimal ones.
    const exact = value.toFixed(digits + 1);
    const isEven = "02468".includes(exact.at(-2)!);
    if (exact.endsWith("5") && isEven) return exact.slice(0, -1);
  }
  return value.toFixed(digits);
}

/** Strips trailing zeros. The fraction must have a non-zero digit. */
function withoutZeros(text: string): string {
  let end = text.length;
  while (text.charCodeAt(end - 1) === DIGIT_0) end--;
  return text.slice(0, end);
}

/** The 17 digits and the power of ten of the first. */
function roundDigits(value: number): { digits: string; exponent: number } {
  const rounded = split(value.toExponential(SIGNIFICANT_DIGITS - 1));
  const longer = split(value.toExponential(SIGNIFICANT_DIGITS + 20));
  const rest = longer.digits.slice(SIGNIFICANT_DIGITS);
  const isTie = rest[0] === "5" && /^50*$/.test(rest);
  if (!isTie) return rounded;
  const kept = longer.digits.slice(0, SIGNIFICANT_DIGITS);
  const isEven = Number(kept.at(-1)) % 2 === 0;
  // On a tie, an even last digit stays. An odd one rounds up, as `toExponential` did.
  return isEven ? { digits: kept, exponent: longer.exponent } : rounded;
}

function split(text: string): { digits: string; exponent: number } {
  const [mantissa = "", exponent = "0"] = text.split("e");
  return { digits: mantissa.replace(".", ""), exponent: Number(exponent) };
}
