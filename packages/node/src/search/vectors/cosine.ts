/** Full-precision similarity of embeddings. */

/** The cosine, from -1 to 1; NaN if either vector is zero or not finite. Extra elements of `other` are ignored. */
export function cosine(one: Float32Array, other: Float32Array): number {
  let product = 0;
  let ownSquares = 0;
  let otherSquares = 0;
  for (let place = 0; place < one.length; place++) {
    const a = one[place];
    const b = other[place];
    product += a * b;
    ownSquares += a * a;
    otherSquares += b * b;
  }
  return Math.max(-1, Math.min(1, product / Math.sqrt(ownSquares * otherSquares)));
}

/** False for a zero or non-finite vector. */
export function hasDirection(embedding: Float32Array): boolean {
  const squares = squaredLength(embedding);
  return squares > 0 && squares < Infinity;
}

export function squaredLength(embedding: Float32Array): number {
  let squares = 0;
  // An indexed loop, because `for of` allocates an object per number.
  for (let place = 0; place < embedding.length; place++) {
    squares += embedding[place] * embedding[place];
  }
  return squares;
}

/** Similarities are compared and reported with the digits of a 32-bit float, so that an entry's similarity to itself is 1. */
export const SIMILARITY_STEPS = 1e7;

export function rounded(similarity: number): number {
  return Math.round(similarity * SIMILARITY_STEPS) / SIMILARITY_STEPS;
}
