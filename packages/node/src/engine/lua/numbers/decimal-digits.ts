/** Doubles in decimal, exactly: C rounds a tie to the even digit, which `toPrecision` and `toFixed` do not. */
import { spendWork } from "../values/meter.ts";

const MANTISSA_BITS = 52;
/** Of small numbers; the integers of large ones are longer. */
const SCALING_WORK = 40;
const double = new Float64Array(1);
const doubleBits = new BigUint64Array(double.buffer);

/** `magnitude` times 10 to the power of `decimals`, rounded to an integer. It is finite and not negative. */
export function scaledInteger(magnitude: number, decimals: number): bigint {
  double[0] = magnitude;
  const bits = doubleBits[0];
  const exponent = Number(bits >> BigInt(MANTISSA_BITS));
  const fraction = bits & ((1n << BigInt(MANTISSA_BITS)) - 1n);
  const mantissa = exponent === 0 ? fraction : fraction | (1n << BigInt(MANTISSA_BITS));
  const power = Math.max(exponent, 1) - 1023 - MANTISSA_BITS;
  spendWork(SCALING_WORK + (Math.abs(power) >>> 3));
  let numerator = mantissa;
  let denominator = 1n;
  if (decimals >= 0) numerator *= 10n ** BigInt(decimals);
  else denominator = 10n ** BigInt(-decimals);
  if (power >= 0) numerator <<= BigInt(power);
  else denominator <<= BigInt(-power);
  const quotient = numerator / denominator;
  const twice = (numerator % denominator) * 2n;
  const isUp = twice > denominator || (twice === denominator && (quotient & 1n) === 1n);
  return isUp ? quotient + 1n : quotient;
}

export interface Digits {
  readonly digits: string;
  /** The power of ten that the first digit counts. */
  readonly exponent: number;
}

/** So many significant digits. */
export function significantDigits(magnitude: number, count: number): Digits {
  if (magnitude === 0) return { digits: "0".repeat(count), exponent: 0 };
  // The shortest text can name the power above the true one: the one below is tried first.
  let exponent = Number(magnitude.toExponential().split("e")[1]) - 1;
  for (;;) {
    const digits = scaledInteger(magnitude, count - 1 - exponent).toString();
    if (digits.length <= count) return { digits, exponent };
    exponent++;
  }
}
