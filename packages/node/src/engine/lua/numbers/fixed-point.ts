/**
 * Fixed-point arithmetic on integers scaled by 2^PRECISION, for the transcendental functions. Those of `Math` may
 * differ in the last digit between CPUs and versions, and a script must compute the same on every node.
 */
export const PRECISION = 192;
const SHIFT = BigInt(PRECISION);
const LARGE_BITS = 512;
export const ONE: bigint = 1n << SHIFT;

const double = new Float64Array(1);
const doubleBits = new BigUint64Array(double.buffer);

/** Splits a finite number into `mantissa` * 2^`exponent`. */
export function splitDouble(value: number): { mantissa: bigint; exponent: number } {
  double[0] = Math.abs(value);
  const power = Number(doubleBits[0] >> 52n);
  const fraction = doubleBits[0] & 0xf_ff_ff_ff_ff_ff_ffn;
  const mantissa = power === 0 ? fraction : fraction | (1n << 52n);
  return { mantissa: value < 0 ? -mantissa : mantissa, exponent: Math.max(power, 1) - 1075 };
}

/** Scales by 2^precision and drops the fraction. */
export function toFixedPoint(value: number, precision: number = PRECISION): bigint {
  const { mantissa, exponent } = splitDouble(value);
  const shift = exponent + precision;
  return shift >= 0 ? mantissa << BigInt(shift) : mantissa >> BigInt(-shift);
}

/** The double nearest to `value` * 2^(exponent - PRECISION). */
export function toDouble(value: bigint, exponent = 0): number {
  // A value too large for a double may fit after scaling.
  const excess = Math.max(0, value.toString(16).length * 4 - LARGE_BITS);
  let result = Number(value >> BigInt(excess));
  let left = exponent + excess - PRECISION;
  // Scales in steps, because the full power of two may overflow or underflow.
  while (left !== 0) {
    const step = Math.max(-1000, Math.min(1000, left));
    result *= 2 ** step;
    left -= step;
  }
  return result;
}

export function multiply(a: bigint, b: bigint): bigint {
  return (a * b) >> SHIFT;
}

export function divide(a: bigint, b: bigint): bigint {
  return (a << SHIFT) / b;
}

/** `value` must not be negative. */
export function squareRoot(value: bigint): bigint {
  const square = value << SHIFT;
  if (square === 0n) return 0n;
  const bits = BigInt(square.toString(16).length * 4);
  let root = 1n << (bits / 2n + 1n);
  for (;;) {
    const next = (root + square / root) >> 1n;
    if (next >= root) return root;
    root = next;
  }
}

/** Sums a series until its terms vanish. `next` derives each term from the previous one. */
export function series(first: bigint, next: (term: bigint, index: bigint) => bigint): bigint {
  let sum = first;
  let term = first;
  for (let index = 1n; term !== 0n && term !== -1n; index++) {
    term = next(term, index);
    sum += term;
  }
  return sum;
}

/** artanh(1 / n) for `sign` 1, or arctan(1 / n) for `sign` -1. */
export function inverseTangentOfPart(n: bigint, precision: bigint, sign: 1n | -1n): bigint {
  let power = (1n << precision) / n;
  let sum = power;
  for (let index = 3n; power !== 0n; index += 2n) {
    power = (sign * power) / (n * n);
    sum += power / index;
  }
  return sum;
}
