/**
 * A t-digest's summary of a distribution: weighted means in ascending order. They are denser at the tails, which keeps
 * extreme quantiles accurate. See "Computing Extremely Accurate Quantiles Using t-Digests" by Dunning and Ertl.
 */
import { log } from "../../lua/numbers/elementary.ts";

export interface Centroids {
  readonly means: Float64Array;
  readonly weights: Float64Array;
  readonly count: number;
  readonly totalWeight: number;
  readonly min: number;
  readonly max: number;
  /**
   * The scale of `means`, `min` and `max`: a power of two that keeps their differences and their products with weights
   * from overflowing.
   */
  readonly unit: number;
}

/** Sorts the centroids and merges neighbours in place, as far as `compression` allows. Returns the new count. */
function mergeNeighbours(means: Float64Array, weights: Float64Array, compression: number): number {
  sortNodes(means, weights);
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  if (total <= 1) return means.length;
  const scale = compression / (2 * Math.PI * total * log(total));
  let last = 0;
  let before = 0;
  for (let next = 1; next < means.length; next++) {
    const joined = weights[last] + weights[next];
    const width = joined * scale;
    if (width <= spread(before / total) && width <= spread((before + joined) / total)) {
      weights[last] = joined;
      means[last] += ((means[next] - means[last]) * weights[next]) / joined;
    } else {
      before += weights[last];
      last++;
      means[last] = means[next];
      weights[last] = weights[next];
    }
  }
  return last + 1;
}

/**
 * Like `mergeNeighbours`, but halves the compression until at most `countMax` centroids remain. A compression of 1 needs
 * this from about 10^11 values on.
 */
export function mergeWithin(
  means: Float64Array,
  weights: Float64Array,
  compression: number,
  countMax: number,
): number {
  let count = mergeNeighbours(means, weights, compression);
  for (let coarser = compression / 2; count > countMax && coarser > 0; coarser /= 2) {
    count = mergeNeighbours(means.subarray(0, count), weights.subarray(0, count), coarser);
  }
  return count;
}

/** Largest in the middle, 0 at both ends. */
function spread(quantile: number): number {
  return quantile * (1 - quantile);
}

function sortNodes(means: Float64Array, weights: Float64Array): void {
  const order = Uint32Array.from(means.keys());
  // Ties are broken by index, so that the order is deterministic.
  order.sort((one, other) => means[one] - means[other] || one - other);
  const [oldMeans, oldWeights] = [means.slice(), weights.slice()];
  for (const [place, from] of order.entries()) {
    means[place] = oldMeans[from];
    weights[place] = oldWeights[from];
  }
}
