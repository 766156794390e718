/**
 * Passes over long vectors that are plainly too far, by a sample of their numbers: most of a walk is waiting for rows to come from memory,
 * and most rows that it meets lead nowhere. Vectors are turned, so that any of their numbers stand for all.
 */
import type { CompactQuery } from "./compact-query.ts";
import { CODE_STEP } from "./compact-vector.ts";
import { SAMPLE_BYTES, SAMPLE_STRIDE_BYTES } from "./row-form.ts";

/** Of shorter rows a sample would say too little, or be too much of them. */
const DIMENSIONS_MIN = 1024;
/** In standard deviations of what a sample says: a row stays when it seems so far below what is worth going to, or below the best. */
const DOUBT_OF_WAY = 1.5;
const DOUBT_OF_BEST = 4;
/** The share of a vector that its codes do not have. */
const ROUNDED_AWAY = 0.012;
/** The code that would stand for 0. */
const CODE_MIDDLE = 7.5;

export class RowSieve {
  /** False: for this query all rows are looked at whole. */
  isUsed = false;
  #factor = 0;
  /** Of the query's numbers times the codes of a sample: the sum for a cosine of 0, and how much more it is for 1. */
  #sumAtZero = 0;
  #sumPerCosine = 0;
  /** Of the cosine that a sample says, where the true one is 0. */
  #deviation = 0;

  ask({ numbers, factor, wantsBest }: CompactQuery): void {
    this.isUsed = wantsBest && numbers.length >= DIMENSIONS_MIN;
    if (!this.isUsed) return;
    let sum = 0;
    let squares = 0;
    for (let end = 2 * SAMPLE_BYTES; end <= numbers.length; end += 2 * SAMPLE_STRIDE_BYTES) {
      for (let at = end - 2 * SAMPLE_BYTES; at < end; at++) {
        sum += numbers[at];
        squares += numbers[at] * numbers[at];
      }
    }
    this.isUsed = squares > 0;
    const share = Math.min(1, squares * factor * factor);
    this.#factor = factor;
    this.#sumAtZero = CODE_MIDDLE * sum;
    this.#sumPerCosine = (squares * factor * Math.sqrt(numbers.length)) / CODE_STEP;
    this.#deviation = Math.sqrt((1 / share - 1) / numbers.length);
  }

  /** For `siftListed`. Both are finite scores, as the query has them: what is worth going to, and the best so far. */
  leastSum(floor: number, best: number): number {
    const cosine = Math.min(this.#below(floor, DOUBT_OF_WAY), this.#below(best, DOUBT_OF_BEST));
    return Math.floor(this.#sumAtZero + this.#sumPerCosine * cosine);
  }

  #below(score: number, doubt: number): number {
    const cosine = Math.min(1, score * this.#factor);
    const deviation = this.#deviation * Math.sqrt(Math.max(0, 1 - cosine * cosine) + ROUNDED_AWAY);
    return cosine * (1 - ROUNDED_AWAY) - doubt * deviation;
  }
}
