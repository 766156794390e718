/**
 * Estimates from the centroids of a t-digest. A centroid of weight 1 is an exact value. A heavier one has half its
 * weight on each side of its mean, and values between two means are assumed to be uniform.
 */
import type { Centroids } from "./centroids.ts";

/** The value at quantile `share`; NaN for an empty digest. */
export function quantile(centroids: Centroids, share: number): number {
  return unitsAt(centroids, share) * centroids.unit;
}

function unitsAt(centroids: Centroids, share: number): number {
  const { means, weights, count, totalWeight, min, max } = centroids;
  if (count === 0) return NaN;
  if (count === 1) return means[0];
  const index = share * totalWeight;
  if (index < 1) return min;
  if (index > totalWeight - 1) return max;
  const first = weights[0];
  if (first > 1 && index < first / 2) {
    return min + ((index - 1) / (first / 2 - 1)) * (means[0] - min);
  }
  const last = weights[count - 1];
  if (last > 1 && totalWeight - index <= last / 2) {
    return max - ((totalWeight - index - 1) / (last / 2 - 1)) * (max - means[count - 1]);
  }
  let before = first / 2;
  for (let left = 0; left < count - 1; left++) {
    const between = (weights[left] + weights[left + 1]) / 2;
    if (before + between > index) {
      return valueBetween(centroids, left, index - before, before + between - index);
    }
    before += between;
  }
  return max;
}

/** Interpolates between two centroids. `behind` and `ahead` are the weights between the point and their centres. */
function valueBetween(
  { means, weights }: Centroids,
  left: number,
  behind: number,
  ahead: number,
): number {
  const isLeftOne = weights[left] === 1;
  const isRightOne = weights[left + 1] === 1;
  if (isLeftOne && behind < 0.5) return means[left];
  if (isRightOne && ahead <= 0.5) return means[left + 1];
  const toLeft = ahead - (isRightOne ? 0.5 : 0);
  const toRight = behind - (isLeftOne ? 0.5 : 0);
  const value = (means[left] * toLeft + means[left + 1] * toRight) / (toLeft + toRight);
  return Math.max(means[left], Math.min(value, means[left + 1]));
}

/** The fraction of values below `bound`, plus half of those equal to it; NaN for an empty digest. */
export function shareBelow(centroids: Centroids, bound: number): number {
  const { means, weights, count, totalWeight, min, max, unit } = centroids;
  const value = bound / unit;
  if (count === 0) return NaN;
  if (value < min) return 0;
  if (value > max) return 1;
  if (count === 1) return 0.5;
  if (value < means[0]) {
    return tailWeight(value - min, means[0] - min, weights[0]) / totalWeight;
  }
  const last = count - 1;
  if (value > means[last]) {
    return 1 - tailWeight(max - value, max - means[last], weights[last]) / totalWeight;
  }
  let before = 0;
  for (let left = 0; left < last; left++) {
    if (means[left] === value) return (before + weightOf(centroids, left) / 2) / totalWeight;
    if (value < means[left + 1]) return (before + weightUpTo(centroids, left, value)) / totalWeight;
    before += weights[left];
  }
  return 1 - 0.5 / totalWeight;
}

/** Interpolates the weight between the minimum or maximum, where exactly one value lies, and the nearest mean. */
function tailWeight(distance: number, width: number, weight: number): number {
  return distance === 0 ? 0.5 : 1 + (distance / width) * (weight / 2 - 1);
}

/** The total weight of the run of centroids with equal means that starts at `first`. */
function weightOf({ means, weights, count }: Centroids, first: number): number {
  let weight = 0;
  for (let at = first; at < count && means[at] === means[first]; at++) weight += weights[at];
  return weight;
}

/** The weight from the start of centroid `left` to `value`, which lies between its mean and the next. */
function weightUpTo({ means, weights }: Centroids, left: number, value: number): number {
  const isLeftOne = weights[left] === 1;
  const isRightOne = weights[left + 1] === 1;
  if (isLeftOne && isRightOne) return 1;
  const between = (weights[left] + weights[left + 1]) / 2;
  const spread = between - (isLeftOne || isRightOne ? 0.5 : 0);
  const from = weights[left] / 2 + (isLeftOne ? 0.5 : 0);
  return from + (spread * (value - means[left])) / (means[left + 1] - means[left]);
}

/** The mean of the values between the quantiles `low` and `high`. */
export function trimmedMean(
  { means, weights, count, totalWeight, unit }: Centroids,
  low: number,
  high: number,
): number {
  if (count === 0) return NaN;
  if (count === 1) return means[0] * unit;
  const from = Math.floor(totalWeight * low);
  const to = Math.ceil(totalWeight * high);
  let before = 0;
  let sum = 0;
  let taken = 0;
  for (let at = 0; at < count && before < to; at++) {
    const weight = weights[at];
    const behindLow = weight - Math.min(Math.max(0, from - before), weight);
    const part = Math.min(Math.max(0, to - before), behindLow);
    before += weight;
    sum += means[at] * part;
    taken += part;
  }
  return (sum / taken) * unit;
}
