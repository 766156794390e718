/**
 * The x86 extended-precision floats (C's long double) that Redis uses for INCRBYFLOAT. They are emulated with integers,
 * so that every node computes the same bits on any machine.
 *
 *   value = (negative ? -1 : 1) * mantissa * 2^exponent
 *
 *   mantissa  0 .. 2^64-1       exponent  -16445 .. 16320 (16320 + 64 bits = 2^16384, the first value too large)
 *
 * Rounding is to nearest, ties to even. Infinity has the exponent Infinity. A zero keeps its sign.
 */
import { addEffort } from "../effort.ts";

export interface ExtendedFloat {
  readonly negative: boolean;
  readonly mantissa: bigint;
  readonly exponent: number;
}

const MANTISSA_BITS = 64;
const EXPONENT_MIN = -16445;
const EXPONENT_MAX = 16320;
/** The decimal places that Redis prints before it strips trailing zeros. */
const FRACTION_DIGITS = 17;
const FRACTION_SCALE = 10n ** BigInt(FRACTION_DIGITS);

export function isInfinite(value: ExtendedFloat): boolean {
  return value.exponent === Infinity;
}

/** The largest finite value. */
export const EXTENDED_MAX: ExtendedFloat = {
  negative: false,
  mantissa: 2n ** BigInt(MANTISSA_BITS) - 1n,
  exponent: EXPONENT_MAX,
};

export function negated(value: ExtendedFloat): ExtendedFloat {
  return { ...value, negative: !value.negative };
}

export function isBelow(left: ExtendedFloat, right: ExtendedFloat): boolean {
  const difference = addExtended(left, negated(right));
  return difference !== null && difference.negative && difference.mantissa !== 0n;
}

export function infinity(negative: boolean): ExtendedFloat {
  return { negative, mantissa: 1n, exponent: Infinity };
}

/**
 * The float nearest to `numerator / denominator * 2^exponent`, or infinity on overflow. The numerator must not be
 * negative, and the denominator must be positive.
 */
export function roundToExtended(
  negative: boolean,
  ratio: { readonly numerator: bigint; readonly denominator: bigint; readonly exponent: number },
): ExtendedFloat {
  const { numerator, denominator } = ratio;
  if (numerator === 0n) return { negative, mantissa: 0n, exponent: 0 };
  const [numeratorBits, denominatorBits] = [bitLength(numerator), bitLength(denominator)];
  addEffort(effortOf(numeratorBits + denominatorBits));
  // The quotient gets 65 or 66 bits: a mantissa and at least one bit to round by.
  let shift = denominatorBits - numeratorBits + MANTISSA_BITS + 1;
  // Subnormal numbers have a fixed exponent, and so fewer bits.
  shift = Math.min(shift, ratio.exponent - EXPONENT_MIN + 2);
  const scaled = shift >= 0 ? numerator << BigInt(shift) : numerator;
  const divisor = shift >= 0 ? denominator : denominator << BigInt(-shift);
  const quotient = scaled / divisor;
  const isExact = quotient * divisor === scaled;
  return roundBits(negative, quotient, { exponent: ratio.exponent - shift, isExact });
}

/** Rounds an integer of any length. `isExact` is false if a nonzero remainder was already discarded (the sticky bit). */
function roundBits(
  negative: boolean,
  bits: bigint,
  { exponent, isExact }: { readonly exponent: number; readonly isExact: boolean },
): ExtendedFloat {
  const drop = Math.max(bitLength(bits) - MANTISSA_BITS, EXPONENT_MIN - exponent, 0);
  if (drop === 0) return finish(negative, bits, exponent);
  let mantissa = bits >> BigInt(drop);
  const rest = bits - (mantissa << BigInt(drop));
  const half = 1n << BigInt(drop - 1);
  const isAbove = rest > half || (rest === half && !isExact);
  const isTie = rest === half && isExact;
  if (isAbove || (isTie && (mantissa & 1n) === 1n)) mantissa += 1n;
  return finish(negative, mantissa, exponent + drop);
}

function finish(negative: boolean, mantissa: bigint, exponent: number): ExtendedFloat {
  // Rounding may have carried into a further bit.
  const mayOverflow = mantissa !== 0n && exponent >= EXPONENT_MAX;
  if (mayOverflow && exponent + bitLength(mantissa) > EXPONENT_MAX + MANTISSA_BITS)
    return infinity(negative);
  return { negative, mantissa, exponent: mantissa === 0n ? 0 : exponent };
}

/** The rounded sum; null when it is not a number (infinities of both signs). */
export function addExtended(a: ExtendedFloat, b: ExtendedFloat): ExtendedFloat | null {
  if (isInfinite(a)) return isInfinite(b) && a.negative !== b.negative ? null : a;
  if (isInfinite(b)) return b;
  const exponent = Math.min(a.exponent, b.exponent);
  const sum = signedAt(a, exponent) + signedAt(b, exponent);
  if (sum === 0n) return { negative: a.negative && b.negative, mantissa: 0n, exponent: 0 };
  const negative = sum < 0n;
  return roundBits(negative, negative ? -sum : sum, { exponent, isExact: true });
}

function signedAt(value: ExtendedFloat, exponent: number): bigint {
  if (value.mantissa === 0n) return 0n;
  const scaled = value.mantissa << BigInt(value.exponent - exponent);
  return value.negative ? -scaled : scaled;
}

/** Formats a finite value as Redis replies with it and stores it: rounded to 17 decimal places, without trailing zeros. */
export function formatHuman(value: ExtendedFloat): string {
  const { mantissa, exponent } = value;
  addEffort(effortOf(Math.abs(exponent)));
  const scaled = mantissa * FRACTION_SCALE;
  let rounded: bigint;
  if (exponent >= 0) {
    rounded = scaled << BigInt(exponent);
  } else {
    const shift = BigInt(-exponent);
    rounded = scaled >> shift;
    const rest = scaled - (rounded << shift);
    const half = 1n << (shift - 1n);
    if (rest > half || (rest === half && (rounded & 1n) === 1n)) rounded += 1n;
  }
  if (rounded === 0n) return "0";
  const digits = rounded.toString().padStart(FRACTION_DIGITS + 1, "0");
  const whole = digits.slice(0, -FRACTION_DIGITS);
  let end = digits.length;
  while (end > whole.length && digits[end - 1] === "0") end--;
  const fraction = digits.slice(whole.length, end);
  const sign = value.negative ? "-" : "";
  return fraction === "" ? sign + whole : `${sign}${whole}.${fraction}`;
}

/** The effort of computing with an integer of this many bits. */
function effortOf(bits: number): number {
  return 64 + bits;
}

const DOUBLE_BITS_MAX = 1000;
const BEYOND_DOUBLE = 1n << BigInt(DOUBLE_BITS_MAX);
const double = new DataView(new ArrayBuffer(8));

/** Takes it from the exponent of the nearest double. */
function bitLength(value: bigint): number {
  if (value === 0n) return 0;
  if (value >= BEYOND_DOUBLE) return DOUBLE_BITS_MAX + bitLength(value >> BigInt(DOUBLE_BITS_MAX));
  double.setFloat64(0, Number(value));
  const high = double.getUint32(0);
  const exponent = (high >>> 20) - 1023;
  const hasRoundedUp = (high & 0xfffff) === 0 && value >> BigInt(exponent) === 0n;
  return hasRoundedUp ? exponent : exponent + 1;
}
