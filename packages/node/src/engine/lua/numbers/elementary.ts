/**
 * Exponential, logarithmic and trigonometric functions, rounded to the nearest double. Each takes about ten microseconds,
 * which is the price of identical results everywhere.
 */

/**
 * Fixed-point arithmetic on integers scaled by 2^PRECISION, for the transcendental functions. Those of `Math` may
 * differ in the last digit between CPUs and versions, and a script must compute the same on every node.
 */
export const PRECISION = 192;
const SHIFT = BigInt(PRECISION);
const LARGE_BITS = 512;
const ONE = 1n << SHIFT;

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
function toFixedPoint(value: number, precision: number = PRECISION): bigint {
  const { mantissa, exponent } = splitDouble(value);
  const shift = exponent + precision;
  return shift >= 0 ? mantissa << BigInt(shift) : mantissa >> BigInt(-shift);
}

/** The double nearest to `value` * 2^(exponent - PRECISION). */
export function toDouble(value: bigint, exponent = 0): number {
  // A value too large for a double may fit after scaling.
  const excess = Math.max(0, value.toString(16).length * 4 - LARGE_BITS);
  return timesPowerOfTwo(Number(value >> BigInt(excess)), exponent + excess - PRECISION);
}

/** Scales in steps, because the power of two alone may be out of range although the product is not. */
export function timesPowerOfTwo(value: number, exponent: number): number {
  let result = value;
  for (let left = exponent; left !== 0 && result !== 0 && Number.isFinite(result);) {
    const step = Math.max(-1000, Math.min(1000, left));
    result *= 2 ** step;
    left -= step;
  }
  return result;
}

function multiply(a: bigint, b: bigint): bigint {
  return (a * b) >> SHIFT;
}

export function divide(a: bigint, b: bigint): bigint {
  return (a << SHIFT) / b;
}

/** `value` must not be negative. */
function squareRoot(value: bigint): bigint {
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
function series(first: bigint, next: (term: bigint, index: bigint) => bigint): bigint {
  let sum = first;
  let term = first;
  for (let index = 1n; term !== 0n && term !== -1n; index++) {
    term = next(term, index);
    sum += term;
  }
  return sum;
}

/** artanh(1 / n) for `sign` 1, or arctan(1 / n) for `sign` -1. */
function inverseTangentOfPart(n: bigint, precision: bigint, sign: 1n | -1n): bigint {
  let power = (1n << precision) / n;
  let sum = power;
  for (let index = 3n; power !== 0n; index += 2n) {
    power = (sign * power) / (n * n);
    sum += power / index;
  }
  return sum;
}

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
  const product = multiply(logFixed(Math.abs(x)), toFixedPoint(y));
  const whole = product >> BigInt(PRECISION);
  if (whole > EXPONENT_MAX) return sign * Infinity;
  if (whole < -EXPONENT_MAX) return sign < 0 ? -0 : 0;
  return sign * expFixed(product);
}

/** Below this, sin x, tan x, sinh x and their inverses round to x. */
const SMALL = 2 ** -30;
/** Beyond this magnitude, exp overflows or underflows. */
const EXPONENT_MAX = 750;
/** Above this, tanh rounds to 1. */
const TANGENT_MAX = 22;
/** Fraction bits of pi, enough to reduce angles up to 2^1024. */
const PI_PRECISION = 1300;

const LN_2 = (2n * inverseTangentOfPart(3n, BigInt(PRECISION + 16), 1n)) >> 16n;
const LN_10 = 3n * LN_2 + 2n * (inverseTangentOfPart(9n, BigInt(PRECISION + 16), 1n) >> 16n);
let longPi = 0n;

/** Pi, scaled by 2^precision. */
function pi(precision: number = PRECISION): bigint {
  if (longPi === 0n) {
    const scale = BigInt(PI_PRECISION + 16);
    const part = (n: bigint): bigint => inverseTangentOfPart(n, scale, -1n);
    longPi = (16n * part(5n) - 4n * part(239n)) >> 16n;
  }
  return longPi >> BigInt(PI_PRECISION - precision);
}

export function exp(x: number): number {
  if (Number.isNaN(x)) return x;
  if (x > EXPONENT_MAX) return Infinity;
  if (x < -EXPONENT_MAX) return 0;
  return expFixed(toFixedPoint(x));
}

/** exp of a fixed-point number, as a double. */
function expFixed(x: bigint): number {
  const { value, exponent } = expParts(x);
  return toDouble(value, exponent);
}

function expParts(x: bigint): { value: bigint; exponent: number } {
  const exponent = (2n * x + LN_2) / (2n * LN_2) - (x < 0n ? 1n : 0n);
  const rest = x - exponent * LN_2;
  const value = series(ONE, (term, index) => multiply(term, rest) / index);
  return { value, exponent: Number(exponent) };
}

function expWhole(x: number): bigint {
  const { value, exponent } = expParts(toFixedPoint(x));
  return exponent >= 0 ? value << BigInt(exponent) : value >> BigInt(-exponent);
}

export function log(x: number): number {
  if (Number.isNaN(x) || x < 0) return NaN;
  if (x === 0) return -Infinity;
  return x === Infinity ? x : toDouble(logFixed(x));
}

export function log10(x: number): number {
  if (Number.isNaN(x) || x < 0) return NaN;
  if (x === 0) return -Infinity;
  return x === Infinity ? x : toDouble(divide(logFixed(x), LN_10));
}

/** The fixed-point logarithm of a finite positive number. */
export function logFixed(x: number): bigint {
  const { mantissa, exponent } = splitDouble(x);
  const bits = mantissa.toString(2).length;
  // Scales to between 3/4 and 3/2, where the series converges quickly.
  let value = (mantissa << BigInt(PRECISION)) >> BigInt(bits - 1);
  let power = BigInt(exponent + bits - 1);
  if (2n * value > 3n * ONE) {
    value >>= 1n;
    power++;
  }
  const part = divide(value - ONE, value + ONE);
  return 2n * inverseTangent(part, 1n) + power * LN_2;
}

/** The series for artanh (`sign` 1) or arctan (`sign` -1), for arguments well below 1. */
function inverseTangent(part: bigint, sign: 1n | -1n): bigint {
  const square = sign * multiply(part, part);
  let power = part;
  let sum = part;
  for (let index = 3n; power !== 0n && power !== -1n; index += 2n) {
    power = multiply(power, square);
    sum += power / index;
  }
  return sum;
}

export function sin(x: number): number {
  if (Math.abs(x) < SMALL || !Number.isFinite(x)) return Number.isFinite(x) ? x : NaN;
  return toDouble(sineAndCosine(x).sine);
}

export function cos(x: number): number {
  return Number.isFinite(x) ? toDouble(sineAndCosine(x).cosine) : NaN;
}

export function tan(x: number): number {
  if (Math.abs(x) < SMALL || !Number.isFinite(x)) return Number.isFinite(x) ? x : NaN;
  const { sine, cosine } = sineAndCosine(x);
  return toDouble(divide(sine, cosine));
}

function sineAndCosine(x: number): { sine: bigint; cosine: bigint } {
  const angle = toFixedPoint(x, PI_PRECISION);
  const right = pi(PI_PRECISION) / 2n;
  const turns = (2n * angle + right) / (2n * right) - (2n * angle + right < 0n ? 1n : 0n);
  const rest = (angle - turns * right) >> BigInt(PI_PRECISION - PRECISION);
  const square = multiply(rest, rest);
  const sine = series(rest, (term, n) => -multiply(term, square) / (2n * n * (2n * n + 1n)));
  const cosine = series(ONE, (term, n) => -multiply(term, square) / (2n * n * (2n * n - 1n)));
  // Each quarter turn moves one step along this cycle.
  const cycle = [sine, cosine, -sine, -cosine];
  return { sine: cycle[Number(turns & 3n)], cosine: cycle[Number((turns + 1n) & 3n)] };
}

export function atan(x: number): number {
  if (Number.isNaN(x) || Math.abs(x) < SMALL) return x;
  if (!Number.isFinite(x)) return toDouble(x > 0 ? pi() / 2n : -pi() / 2n);
  const { mantissa, exponent } = splitDouble(x);
  return exponent >= 0
    ? toDouble(angleOf(mantissa << BigInt(exponent), 1n))
    : toDouble(angleOf(mantissa, 1n << BigInt(-exponent)));
}

export function atan2(y: number, x: number): number {
  if (Number.isNaN(x) || Number.isNaN(y)) return NaN;
  const isLeft = x < 0 || (x === 0 && 1 / x < 0);
  const sign = y < 0 || (y === 0 && 1 / y < 0) ? -1 : 1;
  if (y === 0) return isLeft ? sign * toDouble(pi()) : y;
  if (x === 0) return sign * toDouble(pi() / 2n);
  if (!Number.isFinite(x) || !Number.isFinite(y)) {
    const eighths = Number.isFinite(x) ? 2n : Number.isFinite(y) ? 0n : 1n;
    return sign * toDouble(((isLeft ? 4n - eighths : eighths) * pi()) / 4n);
  }
  if (!isLeft && Math.abs(y / x) < SMALL) return y / x;
  const top = splitDouble(y);
  const bottom = splitDouble(x);
  const least = Math.min(top.exponent, bottom.exponent);
  return toDouble(
    angleOf(
      top.mantissa << BigInt(top.exponent - least),
      bottom.mantissa << BigInt(bottom.exponent - least),
    ),
  );
}

/** The angle of the point (x, y). Neither coordinate may be 0. */
function angleOf(y: bigint, x: bigint): bigint {
  const height = y < 0n ? -y : y;
  const width = x < 0n ? -x : x;
  const isSteep = height > width;
  const part = isSteep ? divide(width, height) : divide(height, width);
  // Measures from 45 degrees if that is nearer.
  const isFar = 5n * part > 2n * ONE;
  const rest = isFar ? divide(part - ONE, part + ONE) : part;
  let angle = inverseTangent(rest, -1n) + (isFar ? pi() / 4n : 0n);
  if (isSteep) angle = pi() / 2n - angle;
  if (x < 0n) angle = pi() - angle;
  return y < 0n ? -angle : angle;
}

export function asin(x: number): number {
  if (Number.isNaN(x) || Math.abs(x) > 1) return NaN;
  if (Math.abs(x) < SMALL) return x;
  const value = toFixedPoint(x);
  const other = squareRoot(ONE - multiply(value, value));
  return toDouble(other === 0n ? (x > 0 ? pi() / 2n : -pi() / 2n) : angleOf(value, other));
}

export function acos(x: number): number {
  if (Number.isNaN(x) || Math.abs(x) > 1) return NaN;
  if (x === 1) return 0;
  const value = toFixedPoint(x);
  if (value === 0n) return toDouble(pi() / 2n);
  const other = squareRoot(ONE - multiply(value, value));
  return toDouble(other === 0n ? pi() : angleOf(other, value));
}

export function sinh(x: number): number {
  if (Number.isNaN(x) || Math.abs(x) < SMALL) return x;
  if (Math.abs(x) > EXPONENT_MAX) return x > 0 ? Infinity : -Infinity;
  return toDouble((expWhole(x) - expWhole(-x)) / 2n);
}

export function cosh(x: number): number {
  if (Number.isNaN(x)) return x;
  if (Math.abs(x) > EXPONENT_MAX) return Infinity;
  return toDouble((expWhole(x) + expWhole(-x)) / 2n);
}

export function tanh(x: number): number {
  if (Number.isNaN(x) || Math.abs(x) < SMALL) return x;
  if (Math.abs(x) > TANGENT_MAX) return x > 0 ? 1 : -1;
  const grown = expWhole(2 * x);
  return toDouble(divide(grown - ONE, grown + ONE));
}
