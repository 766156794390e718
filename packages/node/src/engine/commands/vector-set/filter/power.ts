/**
 * A `pow` that gives the same result on every machine, because a filter may run inside a write. The one for Lua scripts
 * is deterministic too, but its 70 µs are too slow to spend per element. This one uses double-double arithmetic (about
 * 100 bits), and rounds correctly in all but a few of 10,000 cases.
 */
import { quickPower } from "../../../lua/numbers/elementary.ts";

/** A double-double: the unevaluated sum `high + low`. */
interface Pair {
  readonly high: number;
  readonly low: number;
}

const LN_2: Pair = { high: Math.LN2, low: 2.3190468138462996e-17 };
/** With a larger exponent, every base but 1 gives infinity or 0. */
const FACTOR_MAX = 2 ** 64;
const RESULT_LOG_MAX = 710;
const RESULT_LOG_MIN = -746;
/** Splits a double into 26-bit halves, whose products are exact. */
const SPLITTER = 2 ** 27 + 1;
const SUBNORMAL_SCALE_BITS = 54;
/** The number of series terms that need double-double precision. Doubles suffice for the rest. */
const PAIR_TERMS = 7;
const LOG_TERMS = 16;
const EXP_TERMS = 19;
const ODD_PARTS: readonly Pair[] = Array.from({ length: LOG_TERMS }, (_, index) =>
  quotient({ high: 1, low: 0 }, { high: 2 * index + 1, low: 0 }),
);
const FACTORIAL_PARTS: readonly Pair[] = factorialParts();
const bits = new DataView(new ArrayBuffer(Float64Array.BYTES_PER_ELEMENT));

export function power(x: number, y: number): number {
  const quick = quickPower(x, y);
  if (quick !== undefined) return quick;
  const factor = Math.max(-FACTOR_MAX, Math.min(FACTOR_MAX, y));
  const exponent = product(logarithm(Math.abs(x)), { high: factor, low: 0 });
  const sign = x < 0 && Math.abs(y % 2) === 1 ? -1 : 1;
  if (exponent.high > RESULT_LOG_MAX) return sign * Infinity;
  if (exponent.high < RESULT_LOG_MIN) return sign < 0 ? -0 : 0;
  return sign * exponential(exponent);
}

/** ln(2^e * m) = e ln 2 + 2 (s + s^3/3 + s^5/5 ...), where s = (m - 1) / (m + 1) and m lies around 1. */
function logarithm(x: number): Pair {
  const scaled = x < 2 ** -1022 ? x * 2 ** SUBNORMAL_SCALE_BITS : x;
  bits.setFloat64(0, scaled);
  const top = bits.getUint32(0);
  let exponent = (top >>> 20) - 1023 - (scaled === x ? 0 : SUBNORMAL_SCALE_BITS);
  bits.setUint32(0, (top & 0xfffff) | (1023 << 20));
  let mantissa = bits.getFloat64(0);
  if (mantissa > Math.SQRT2) {
    mantissa /= 2;
    exponent++;
  }
  const part = quotient({ high: mantissa - 1, low: 0 }, sum(mantissa, 1));
  const series = polynomial(ODD_PARTS, product(part, part));
  const logOfMantissa = product({ high: 2 * part.high, low: 2 * part.low }, series);
  return added(product(LN_2, { high: exponent, low: 0 }), logOfMantissa);
}

/** e^x = 2^n e^r, where r is at most half of ln 2. */
function exponential(x: Pair): number {
  const doublings = Math.round(x.high / LN_2.high);
  const rest = added(x, product(LN_2, { high: -doublings, low: 0 }));
  const { high, low } = polynomial(FACTORIAL_PARTS, rest);
  // Scale in two steps, because 2^n alone may be out of range.
  const half = Math.trunc(doublings / 2);
  return (high + low) * 2 ** half * 2 ** (doublings - half);
}

function polynomial(factors: readonly Pair[], x: Pair): Pair {
  let small = 0;
  for (let term = factors.length - 1; term >= PAIR_TERMS; term--) {
    small = small * x.high + factors[term].high;
  }
  let result: Pair = { high: small, low: 0 };
  for (let term = PAIR_TERMS - 1; term >= 0; term--) {
    result = added(factors[term], product(result, x));
  }
  return result;
}

function factorialParts(): readonly Pair[] {
  const parts: Pair[] = [{ high: 1, low: 0 }];
  for (let term = 1; term < EXP_TERMS; term++) {
    parts.push(quotient(parts[term - 1], { high: term, low: 0 }));
  }
  return parts;
}

/** The exact sum of two doubles. */
function sum(a: number, b: number): Pair {
  const high = a + b;
  const ofB = high - a;
  return { high, low: a - (high - ofB) + (b - ofB) };
}

function added(a: Pair, b: Pair): Pair {
  const { high, low } = sum(a.high, b.high);
  return sum(high, low + a.low + b.low);
}

function product(a: Pair, b: Pair): Pair {
  const high = a.high * b.high;
  const scaledA = a.high * SPLITTER;
  const scaledB = b.high * SPLITTER;
  const topA = scaledA - (scaledA - a.high);
  const topB = scaledB - (scaledB - b.high);
  const restA = a.high - topA;
  const restB = b.high - topB;
  const low = topA * topB - high + topA * restB + restA * topB + restA * restB;
  return sum(high, low + a.high * b.low + a.low * b.high);
}

function quotient(a: Pair, b: Pair): Pair {
  const high = a.high / b.high;
  const back = product(b, { high, low: 0 });
  const rest = a.high - back.high - back.low + a.low;
  return sum(high, rest / b.high);
}
