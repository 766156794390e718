import { expFixed, logFixed } from "./elementary.ts";
import { PRECISION, splitDouble, toDouble, toFixedPoint } from "./fixed-point.ts";

const EXPONENT_MAX = 750n;
/** The maximum size of an exactly computed power. */
const EXACT_BITS_MAX = 1000;

/** x^y if it is cheap and the same on every platform; otherwise undefined. */
export function quickPower(x: number, y: number): number | undefined {
  if (y === 2) return x * x;
  if (y === 1) return x;
  if (y === 0 || x === 1) return 1;
  if (x === -1 && !Number.isFinite(y) && !Number.isNaN(y)) return 1;
  // The language defines the results for infinities, zeros and NaN exactly.
  if (x === 0 || !Number.isFinite(x) || !Number.isFinite(y)) return x ** y;
  if (x < 0 && !Number.isInteger(y)) return NaN;
  if (y === 0.5) return Math.sqrt(x);
  if (!Number.isInteger(x) || !Number.isInteger(y) || y < 0 || y > 64) return undefined;
  let result = 1;
  for (let left = y; left > 0; left--) {
    result *= x;
    if (!Number.isSafeInteger(result)) return undefined;
  }
  return result;
}

/** x to the power of y, rounded to the nearest double. */
export function power(x: number, y: number): number {
  const quick = quickPower(x, y);
  if (quick !== undefined) return quick;
  const split = splitDouble(x);
  const zeros = /(?<!0)0*$/.exec(split.mantissa.toString(2))![0].length;
  const mantissa = split.mantissa >> BigInt(zeros);
  const exponent = split.exponent + zeros;
  const bits = mantissa.toString(2).length;
  if (Number.isInteger(y) && y > 0 && bits * y <= EXACT_BITS_MAX) {
    // Computed exactly, because the result may lie halfway between two doubles.
    return toDouble(mantissa ** BigInt(y), exponent * y + PRECISION);
  }
  const sign = x < 0 && Math.abs(y % 2) === 1 ? -1 : 1;
  const product = scaled(logFixed(Math.abs(x)), y);
  const whole = product >> BigInt(PRECISION);
  if (whole > EXPONENT_MAX) return sign * Infinity;
  if (whole < -EXPONENT_MAX) return sign < 0 ? -0 : 0;
  return sign * expFixed(product);
}

function scaled(value: bigint, factor: number): bigint {
  return (value * toFixedPoint(factor)) >> BigInt(PRECISION);
}
