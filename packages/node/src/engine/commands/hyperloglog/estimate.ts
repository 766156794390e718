/**
 * Estimates the cardinality from a histogram of register values, with the estimator of Otmar Ertl ("New cardinality
 * estimation algorithms for HyperLogLog sketches", arXiv:1702.01284). The operations are in the same order as in Redis,
 * so the result is identical.
 */
import { REGISTERS } from "./layout.ts";

/** 1 / (2 ln 2) */
const ALPHA = 0.7213475204444817;
const RANK_MAX = 51;
/** The reply of Redis if the estimate overflows 64 bits, which only crafted registers can cause. */
const BEYOND_INT64 = -9_223_372_036_854_775_808n;

export function estimateFrom(histogram: Int32Array): number | bigint {
  let sum = REGISTERS * tau((REGISTERS - histogram[RANK_MAX]) / REGISTERS);
  for (let value = RANK_MAX - 1; value >= 1; value--) sum = (sum + histogram[value]) * 0.5;
  sum += REGISTERS * sigma(histogram[0] / REGISTERS);
  const estimate = Math.round((ALPHA * REGISTERS * REGISTERS) / sum);
  if (Number.isSafeInteger(estimate)) return estimate;
  return estimate < 2 ** 63 ? BigInt(estimate) : BEYOND_INT64;
}

/** The correction for registers that are 0. */
function sigma(share: number): number {
  if (share === 1) return Infinity;
  let power = share;
  let weight = 1;
  let sum = share;
  let before: number;
  do {
    power *= power;
    before = sum;
    sum += power * weight;
    weight += weight;
  } while (before !== sum);
  return sum;
}

/** The correction for saturated registers. */
function tau(share: number): number {
  if (share === 0 || share === 1) return 0;
  let root = share;
  let weight = 1;
  let sum = 1 - share;
  let before: number;
  do {
    root = Math.sqrt(root);
    before = sum;
    weight *= 0.5;
    sum -= (1 - root) * (1 - root) * weight;
  } while (before !== sum);
  return sum / 3;
}
