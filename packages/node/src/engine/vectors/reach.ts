/**
 * Which vectors may be as similar as somebody asks, though only their compact form is known. Angles add up: a vector lies no
 * nearer to the query than its codes do, less the angle between it and them. `slack` is the tangent of that angle, and the
 * similarity that is computed is the cosine between query and codes, divided by the cosine of that angle.
 */
import type { CompactQuery } from "./compact-query.ts";

/** What floating point numbers of 32 bits lose. */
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
