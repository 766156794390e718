/**
 * Decides from the compact form whether a vector can reach a minimum similarity. By the triangle inequality, its angle
 * to the query is at least that of its codes minus the angle between vector and codes. `slack` is the tangent of the
 * latter angle, and the computed similarity is the cosine between query and codes divided by its cosine.
 */
import type { CompactQuery } from "./compact-vector.ts";

/** A margin for float32 rounding. */
const ROUNDING = 1e-6;

export class Reach {
  readonly #cosine: number;
  readonly #sine: number;

  constructor(similarityMin: number, query: CompactQuery) {
    const angle = Math.acos(Math.min(Math.max(similarityMin, -1), 1)) + query.errorAngle;
    this.#cosine = Math.cos(Math.min(angle, Math.PI));
    this.#sine = Math.sin(Math.min(angle, Math.PI));
  }

  holds(similarity: number, slack: number): boolean {
    const reachesAround = this.#cosine < 0 && this.#sine + this.#cosine * slack <= ROUNDING;
    return reachesAround || similarity >= this.#cosine - this.#sine * slack - ROUNDING;
  }
}
