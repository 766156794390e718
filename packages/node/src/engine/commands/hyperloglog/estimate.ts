/**
 * How many different elements the registers have seen, from how many of them have which value: the estimator of Otmar Ertl
 * ("New cardinality estimation algorithms for HyperLogLog sketches", arXiv:1702.01284) in the order in which Redis
 * computes it, so that it comes out the same to the last digit.
 */
import { REGISTERS } from "./layout.ts";

/** 1 / (2 ln 2) */
const ALPHA = 0.7213475204444817;
const RANK_MAX = 51;
/** What Redis answers when the number does not fit 64 bits: registers that no hash gives, made by hand. */
const BEYOND_INT64 = -9_223_372_036_854_775_808n;

export function estimateFrom(histogram: Int32Array): number | bigint {
  let sum = REGISTERS * tau((REGISTERS - histogram[RANK_MAX]) / REGISTERS);
  for (let value = RANK_MAX - 1; value >= 1; value--) sum = (sum + histogram[value]) * 0.5;
  sum += REGISTERS * sigma(histogram[0] / REGISTERS);
  const estimate = Math.round((ALPHA * REGISTERS * REGISTERS) / sum);
  if (Number.isSafeInteger(estimate)) return estimate;
  return estimate < 2 ** 63 ? BigInt(estimate) : BEYOND_INT64;
}

/** Stands for the registers that are 0. */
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

/** Stands for those that are full. */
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
