/**
 * Sine, cosine and arcsine, correctly rounded in all but one of thousands of cases. V8's results can differ in the last
 * digit between CPUs, and stored distances must be equal on every node.
 *
 * Where one double is too coarse, the code uses double-double arithmetic: a number is the sum of `x` and `xLow`, about
 * 106 bits. Each step adds a smaller number to a larger one and keeps the rounding error.
 */

/** Pi / 2 as the sum of three doubles. */
const QUARTER = 1.5707963267948966;
const QUARTER_LOW = 6.123233995736766e-17;
const QUARTER_LOWEST = -1.4973849048591698e-33;
const SPLITTER = 2 ** 27 + 1;

/** Taylor coefficients (1 / 3! and so on), each with its rounding error. */
const SINE_3 = -1 / 6;
const SINE_3_LOW = -9.25185853854297e-18;
const SINE_5 = 1 / 120;
const SINE_5_LOW = 1.1564823173178714e-19;
const COSINE_4 = 1 / 24;
const COSINE_4_LOW = 2.3129646346357427e-18;
const COSINE_6 = -1 / 720;
const COSINE_6_LOW = 5.300543954373577e-20;

/** The low part of the last result of `sineOfSmall`, `cosineOfSmall` or `arcOf`. It avoids allocating a pair per call. */
const rest = new Float64Array(1);

/** For angles of up to a full turn. */
export function sin(angle: number): number {
  return turned(angle, 0);
}

export function cos(angle: number): number {
  return turned(angle, 1);
}

/** For arguments from 0 to 1. */
export function asin(sine: number): number {
  if (sine >= 1) return QUARTER;
  if (sine <= 0.75) return arcOf(sine, 0);
  // Arcsine is ill-conditioned near 1, so use asin(x) = pi / 2 - 2 * asin(sqrt((1 - x) / 2)).
  const square = (1 - sine) / 2;
  const root = Math.sqrt(square);
  const rootSquare = root * root;
  const lack = square - rootSquare - productError(root, root, rootSquare);
  const missing = 2 * arcOf(root, lack / (2 * root));
  const arc = QUARTER - missing;
  return arc + (QUARTER - arc - missing + QUARTER_LOW - 2 * rest[0]);
}

/** Refines `Math.asin` with one Newton step. */
function arcOf(sine: number, sineLow: number): number {
  const near = Math.asin(sine);
  const reached = sineOfSmall(near, 0);
  const step = (sine - reached - rest[0] + sineLow) / Math.cos(near);
  const arc = near + step;
  rest[0] = step - (arc - near);
  return arc;
}

/** Returns the sine of `angle + quarters * pi / 2`. */
function turned(angle: number, quarters: number): number {
  const turns = Math.round(angle / QUARTER);
  const quadrant = (turns + quarters) & 3;
  // The first subtraction is exact, because its operands are close.
  const part = angle - turns * QUARTER;
  const behind = turns * QUARTER_LOW;
  const small = part - behind;
  const smallLow =
    part - small - behind - productError(turns, QUARTER_LOW, behind) - turns * QUARTER_LOWEST;
  const value =
    (quadrant & 1) === 0 ? sineOfSmall(small, smallLow) : cosineOfSmall(small, smallLow);
  return quadrant < 2 ? value : -value;
}

function sineOfSmall(x: number, xLow: number): number {
  const z = x * x;
  const zLow = productError(x, x, z) + 2 * x * xLow;
  // Terms beyond the fifth power are small enough for a single double.
  const tail =
    z *
    (-1 / 5040 +
      z *
        (1 / 362_880 +
          z *
            (-1 / 39_916_800 +
              z *
                (1 / 6_227_020_800 +
                  z *
                    (-1 / 1_307_674_368_000 +
                      z * (1 / 355_687_428_096_000 - z / 121_645_100_408_832_000))))));
  const fifth = SINE_5 + tail;
  const fifthLow = tail - (fifth - SINE_5) + SINE_5_LOW;
  const third = SINE_3 + z * fifth;
  const thirdLow = lowOfSum(SINE_3, SINE_3_LOW, z, zLow, fifth, fifthLow, third);
  const factor = z * third;
  const factorLow = productError(z, third, factor) + z * thirdLow + zLow * third;
  const sum = x + x * factor;
  return rounded(sum, lowOfSum(x, xLow, x, xLow, factor, factorLow, sum));
}

function cosineOfSmall(x: number, xLow: number): number {
  const z = x * x;
  const zLow = productError(x, x, z) + 2 * x * xLow;
  const tail =
    z *
    (1 / 40_320 +
      z *
        (-1 / 3_628_800 +
          z *
            (1 / 479_001_600 +
              z *
                (-1 / 87_178_291_200 +
                  z *
                    (1 / 20_922_789_888_000 +
                      z * (-1 / 6_402_373_705_728_000 + z / 2_432_902_008_176_640_000))))));
  const sixth = COSINE_6 + tail;
  const sixthLow = tail - (sixth - COSINE_6) + COSINE_6_LOW;
  const fourth = COSINE_4 + z * sixth;
  const fourthLow = lowOfSum(COSINE_4, COSINE_4_LOW, z, zLow, sixth, sixthLow, fourth);
  const second = -0.5 + z * fourth;
  const secondLow = lowOfSum(-0.5, 0, z, zLow, fourth, fourthLow, second);
  const sum = 1 + z * second;
  return rounded(sum, lowOfSum(1, 0, z, zLow, second, secondLow, sum));
}

/** Returns the rounding error of `sum`, which is `a + b * c` in doubles. `a` must be the larger term. */
// eslint-disable-next-line max-params -- three numbers of two parts each, and no objects for them.
function lowOfSum(
  a: number,
  aLow: number,
  b: number,
  bLow: number,
  c: number,
  cLow: number,
  sum: number,
): number {
  const product = b * c;
  return product - (sum - a) + (productError(b, c, product) + b * cLow + bLow * c + aLow);
}

function rounded(sum: number, low: number): number {
  const value = sum + low;
  rest[0] = low - (value - sum);
  return value;
}

/** Returns the rounding error of `product`, which is `a * b` (Dekker). */
function productError(a: number, b: number, product: number): number {
  const aParts = SPLITTER * a;
  const aHigh = aParts - (aParts - a);
  const aLow = a - aHigh;
  const bParts = SPLITTER * b;
  const bHigh = bParts - (bParts - b);
  const bLow = b - bHigh;
  return aHigh * bHigh - product + aHigh * bLow + aLow * bHigh + aLow * bLow;
}
