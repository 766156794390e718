/** The reference for `VectorSpace`: an exhaustive search over unquantized vectors. */
import type { Neighbour } from "../../../src/search/vectors/vector-space.ts";

export class ExactSpace {
  readonly vectors = new Map<number, Float32Array>();

  /** Returns the results with the most similar first. */
  nearest(query: Float32Array): Neighbour[] {
    return [...this.vectors]
      .map(([id, vector]) => ({ id, similarity: cosine(query, vector) }))
      .sort((a, b) => b.similarity - a.similarity);
  }
}

export function cosine(a: Float32Array, b: Float32Array): number {
  return product(a, b) / Math.sqrt(product(a, a) * product(b, b));
}

function product(a: Float32Array, b: Float32Array): number {
  let sum = 0;
  for (let place = 0; place < a.length; place++) sum += a[place] * b[place];
  return sum;
}
