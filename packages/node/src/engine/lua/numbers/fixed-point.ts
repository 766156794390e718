/**
 * Numbers as integers, scaled by 2^PRECISION: what lies behind exponentials, sines and the like. The engine's own may end in another
 * digit on another processor or version; with these a script computes the same on every node.
 */
export const PRECISION = 192;
const SHIFT = BigInt(PRECISION);
const LARGE_BITS = 512;
export const ONE: bigint = 1n << SHIFT;

const double = new Float64Array(1);
const doubleBits = new BigUint64Array(double.buffer);

/** A finite number is `mantissa` times 2 to the power of `exponent`. */
export function splitDouble(value: number): { mantissa: bigint; exponent: number } {
  double[0] = Math.abs(value);
  const power = Number(doubleBits[0] >> 52n);
  const fraction = doubleBits[0] & 0xf_ff_ff_ff_ff_ff_ffn;
  const mantissa = power === 0 ? fraction : fraction | (1n << 52n);
  return { mantissa: value < 0 ? -mantissa : mantissa, exponent: Math.max(power, 1) - 1075 };
}

/** Scaled by 2^precision; what is smaller is cut off. */
export function toFixedPoint(value: number, precision: number = PRECISION): bigint {
  const { mantissa, exponent } = splitDouble(value);
  const shift = exponent + precision;
  return shift >= 0 ? mantissa << BigInt(shift) : mantissa >> BigInt(-shift);
}

/** The nearest double of `value` times 2^(exponent - PRECISION). */
export function toDouble(value: bigint, exponent = 0): number {
  // What is too large for a double now may not be so when it is scaled.
  const excess = Math.max(0, value.toString(16).length * 4 - LARGE_BITS);
  let result = Number(value >> BigInt(excess));
  let left = exponent + excess - PRECISION;
  // In steps: 2 to the power of all of it may be no double.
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

/** Of a number that is not negative. */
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

/** The sum of `first`, and of terms that `next` makes of the one before, until they vanish. */
export function series(first: bigint, next: (term: bigint, index: bigint) => bigint): bigint {
  let sum = first;
  let term = first;
  for (let index = 1n; term !== 0n && term !== -1n; index++) {
    term = next(term, index);
    sum += term;
  }
  return sum;
}

/** The inverse hyperbolic or, with a sign, the inverse tangent of 1 / n. */
export function inverseTangentOfPart(n: bigint, precision: bigint, sign: 1n | -1n): bigint {
  let power = (1n << precision) / n;
  let sum = power;
  for (let index = 3n; power !== 0n; index += 2n) {
    power = (sign * power) / (n * n);
    sum += power / index;
  }
  return sum;
}
