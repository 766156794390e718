/**
 * Decides how many candidates to rescore. A few usually suffice, but nearly identical vectors, such as prompts from one
 * template, come in almost random order. The last rescored candidates predict the mean and spread of those after them.
 */

/** The estimate uses the last quarter of the scores, and at least this many. */
const WITNESSES_MIN = 8;
/**
 * In standard deviations. With 3, the nearest of a cluster is missed in 3% of searches, and with 4 in under 1%. 5
 * rescores nearly twice as many.
 */
const LEAD_MIN = 4;
/** Above this similarity, 4-bit codes say nothing about the order. */
const INDISTINCT = 0.999;
/** A margin for float32, so that copies of one vector do not count as rivals. */
const ROUNDING = 1e-7;

/** Whether no further candidate is likely to beat `score`. `scores` are full-precision cosines in the index's order. */
export function leadsClearly(score: number, scores: readonly number[]): boolean {
  const last = scores.slice(-Math.max(WITNESSES_MIN, scores.length >>> 2));
  const mean = last.reduce((sum, one) => sum + one, 0) / last.length;
  if (mean > INDISTINCT) return false;
  const variance = last.reduce((sum, one) => sum + (one - mean) ** 2, 0) / last.length;
  return score + ROUNDING >= mean + LEAD_MIN * Math.sqrt(variance);
}
