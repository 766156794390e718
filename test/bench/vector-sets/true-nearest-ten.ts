import { embeddingAt, type Embeddings } from "../answers/synthetic-embeddings.ts";

const COUNT = 10;

/** The indexes of the ten most similar embeddings for each query, by a full scan. All vectors have unit length. */
export function trueNearestTen(
  stored: Embeddings,
  queries: Embeddings,
  /** Only every `step`-th embedding is considered. */
  step = 1,
): readonly ReadonlySet<number>[] {
  return Array.from({ length: queries.count }, (_, place) =>
    nearestTo(embeddingAt(queries, place), stored, step),
  );
}

function nearestTo(query: Float32Array, stored: Embeddings, step: number): ReadonlySet<number> {
  const best: { readonly place: number; readonly product: number }[] = [];
  for (let place = 0; place < stored.count; place += step) {
    const product = dot(query, stored.numbers, place * stored.dimensions);
    if (best.length === COUNT && product <= best[COUNT - 1].product) continue;
    best.push({ place, product });
    best.sort((one, other) => other.product - one.product);
    best.length = Math.min(best.length, COUNT);
  }
  return new Set(best.map(({ place }) => place));
}

/** Two independent sums hide the latency of each addition. */
function dot(query: Float32Array, numbers: Float32Array, start: number): number {
  let [even, odd] = [0, 0];
  for (let at = 0; at < query.length; at += 2) {
    even += query[at] * numbers[start + at];
    odd += (query[at + 1] ?? 0) * numbers[start + at + 1];
  }
  return even + odd;
}
