import { embeddingAt, type Embeddings } from "./synthetic-embeddings.ts";

/** The index of the most similar embedding for each query, by a full scan. All vectors have unit length. */
export function trueNearest(stored: Embeddings, queries: Embeddings): readonly number[] {
  const nearest = Array.from({ length: queries.count }, () => 0);
  const most = new Float64Array(queries.count).fill(-Infinity);
  // In this loop order the queries stay in the CPU cache, and each stored vector is fetched once.
  for (let index = 0; index < stored.count; index++) {
    const embedding = embeddingAt(stored, index);
    for (let query = 0; query < queries.count; query++) {
      const product = similarity(embedding, queries.numbers, query * queries.dimensions);
      if (product <= most[query]) continue;
      most[query] = product;
      nearest[query] = index;
    }
  }
  return nearest;
}

/** Four independent sums hide the latency of each addition. */
function similarity(one: Float32Array, numbers: Float32Array, start: number): number {
  const { length } = one;
  let a = 0;
  let b = 0;
  let c = 0;
  let d = 0;
  let at = 0;
  for (; at + 3 < length; at += 4) {
    a += one[at] * numbers[start + at];
    b += one[at + 1] * numbers[start + at + 1];
    c += one[at + 2] * numbers[start + at + 2];
    d += one[at + 3] * numbers[start + at + 3];
  }
  for (; at < length; at++) a += one[at] * numbers[start + at];
  return a + b + c + d;
}
