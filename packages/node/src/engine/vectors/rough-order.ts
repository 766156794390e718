/**
 * How many candidates have to be scored again. Mostly a few do; but vectors that are almost the same, as those of prompts from one template
 * are, come in nearly any order. The last candidates show which it is: those behind them will score about as they do, and scatter as much.
 */

/** The last quarter tells, and so many at least. */
const WITNESSES_MIN = 8;
/** Standard deviations. With 3 the nearest of a crowd is missed in 3 searches of 100, with 4 in less than one; 5 score nearly twice as many. */
const LEAD_MIN = 4;
/** Four bits say nothing of the order of those that are so similar to the query. */
const INDISTINCT = 0.999;
/** Of float32: copies of one vector are no rivals. */
const ROUNDING = 1e-7;

/** Whether no further candidate is likely to score above `score`. `scores`: cosines in full precision, in the order of the index. */
export function leadsClearly(score: number, scores: readonly number[]): boolean {
  const last = scores.slice(-Math.max(WITNESSES_MIN, scores.length >>> 2));
  const mean = last.reduce((sum, one) => sum + one, 0) / last.length;
  if (mean > INDISTINCT) return false;
  const variance = last.reduce((sum, one) => sum + (one - mean) ** 2, 0) / last.length;
  return score + ROUNDING >= mean + LEAD_MIN * Math.sqrt(variance);
}
