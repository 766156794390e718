/** Sets of document IDs, as ascending arrays. */

/** Documents that match a part of a query, and what that part adds to their scores. */
export interface Matches {
  readonly ids: Uint32Array;
  /** In the order of `ids`. Null means 0 for all. */
  readonly scores: Float64Array | null;
}

export const NO_MATCHES: Matches = { ids: new Uint32Array(0), scores: null };

/** Returns the first position from `from` on whose ID is not below `id`. The time grows with the logarithm of the distance. */
export function seek(ids: Uint32Array, id: number, from = 0): number {
  let low = from;
  let high = from;
  for (let step = 1; high < ids.length && ids[high] < id; step *= 2) {
    low = high + 1;
    high += step;
  }
  high = Math.min(high, ids.length);
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (ids[middle] < id) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Keeps the IDs that pass. It is several times faster than the method of typed arrays. */
export function kept(ids: Uint32Array, passes: (id: number) => boolean): Uint32Array {
  const result = new Uint32Array(ids.length);
  let count = 0;
  for (let at = 0; at < ids.length; at++) if (passes(ids[at])) result[count++] = ids[at];
  return result.subarray(0, count);
}

/** Keeps the IDs that are in `other`, or with `isWanted` false those that are not. */
export function keptIn(ids: Uint32Array, other: Uint32Array, isWanted = true): Uint32Array {
  let at = 0;
  return kept(ids, (id) => {
    at = seek(other, id, at);
    return (at < other.length && other[at] === id) === isWanted;
  });
}

/** Sorts the IDs in place and drops repetitions. */
export function distinct(ids: Uint32Array): Uint32Array {
  let previous = -1;
  return kept(ids.sort(), (id) => previous !== (previous = id));
}

export function unionOf(sets: readonly Uint32Array[]): Uint32Array {
  if (sets.length < 2) return sets.at(0) ?? NO_MATCHES.ids;
  const half = sets.length >>> 1;
  const [one, other] = [unionOf(sets.slice(0, half)), unionOf(sets.slice(half))];
  const result = new Uint32Array(one.length + other.length);
  let [count, left, right] = [0, 0, 0];
  while (left < one.length && right < other.length) {
    const id = (result[count++] = Math.min(one[left], other[right]));
    if (one[left] === id) left++;
    if (other[right] === id) right++;
  }
  const rest = left < one.length ? one.subarray(left) : other.subarray(right);
  result.set(rest, count);
  return result.subarray(0, count + rest.length);
}

/**
 * Gives `ids` the sum or the best of their scores in `parts`. The parts are added in their given order, which must not depend on the
 * local data, because the order changes the rounding.
 */
export function scored(ids: Uint32Array, parts: readonly Matches[], takesBest = false): Matches {
  let scores: Float64Array | null = null;
  for (const { ids: partIds, scores: partScores } of parts) {
    if (partScores === null) continue;
    scores ??= new Float64Array(ids.length);
    for (let from = 0, at = 0; from < partIds.length; from++) {
      at = seek(ids, partIds[from], at);
      if (at === ids.length) break;
      if (ids[at] !== partIds[from]) continue;
      scores[at] = takesBest
        ? Math.max(scores[at], partScores[from])
        : scores[at] + partScores[from];
    }
  }
  return { ids, scores };
}
