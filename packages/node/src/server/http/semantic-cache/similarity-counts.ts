/** How often which similarity was seen, by hundredths. */
const STEPS = 100;
/** 0.29 is 28.999999999999996 hundredths. */
const ROUNDING = 1e-6;

export interface SimilarityCount {
  /** And less than a hundredth more. */
  readonly from: number;
  readonly count: number;
}

export class SimilarityCounts {
  /** Also of those that are not known. */
  total = 0;
  readonly #counts = new Float64Array(STEPS + 1);

  /** Null: it is not known. */
  add(similarity: number | null): void {
    this.total++;
    if (similarity !== null) this.#counts[stepOf(Math.max(similarity, 0))]++;
  }

  addAll(other: SimilarityCounts): void {
    this.total += other.total;
    for (const [step, count] of other.#counts.entries()) this.#counts[step] += count;
  }

  /** How many are known to be at least so similar. */
  atLeast(similarity: number): number {
    return this.#counts.subarray(stepOf(similarity)).reduce((sum, count) => sum + count, 0);
  }

  /** Without those that were not seen. */
  list(): readonly SimilarityCount[] {
    const all = Array.from(this.#counts, (count, step) => ({ from: step / STEPS, count }));
    return all.filter(({ count }) => count > 0);
  }
}

function stepOf(similarity: number): number {
  return Math.floor(similarity * STEPS + ROUNDING);
}
