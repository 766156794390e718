import { describe, expect, test } from "vitest";

import { scaled } from "../../../../../test/depth.ts";
import { RowPrefilter } from "../../../src/search/vectors/graph-walk.ts";
import { similarityKernel } from "../../../src/search/vectors/similarity-kernel.ts";
import { VectorMemory } from "../../../src/search/vectors/vector-memory.ts";
import { VectorScratch } from "../../../src/search/vectors/vector-scratch.ts";
import { cosine } from "./exact-space.ts";
import { RandomVectors } from "../../engine/vectors/random-vectors.ts";

const PAIRS = scaled(300);

type Shape = (number: number, position: number, all: Float32Array) => number;
const SHAPES: Readonly<Record<string, Shape>> = {
  "with evenly distributed components": (number) => number,
  "with a few very large numbers": (number, position) => (position % 400 === 194 ? 8 : number),
  "that are padded with zeros": (number, position) => (position < 384 ? number : 0),
  "whose first components dominate": (number, position) => number / Math.sqrt(position + 8),
  "whose only non-zero components are the last": (number, position, all) =>
    all.length - position > 256 ? 0 : number,
  "that are mostly zeros": (number) => (Math.abs(number) > 1.3 ? number : 0),
};

/**
 * Counts the stored vectors (rows) that pass the prefilter, a cheap estimate that rules out dissimilar vectors. Each row gets its
 * own query, and a threshold equal to its similarity to that query plus `ahead`.
 */
function countPassing(dimensions: number, shape: Shape, ahead: number): number {
  const random = new RandomVectors(dimensions, 2, 3);
  const bench = new VectorScratch(dimensions);
  const memory = new VectorMemory(similarityKernel());
  memory.shape(bench.form.blocks, bench.form.words);
  const prefilter = new RowPrefilter();
  let count = 0;
  for (let pair = 0; pair < PAIRS; pair++) {
    const [query, row] = [random.next().map(shape), random.next().map(shape)];
    bench.shorten(row);
    memory.setRows(bench.vector.words);
    bench.ask(query, true);
    memory.ask(bench.query);
    prefilter.ask(bench.query);
    const score = (cosine(query, row) + ahead) / bench.query.factor;
    count += memory.similarities.siftListed(1, prefilter.leastSum(score, score));
  }
  return count;
}

describe.each([1024, 1100, 1536, 3072])(
  "the similarity prefilter, for %i dimensions,",
  (dimensions) => {
    test.each(Object.entries(SHAPES))(
      "almost always keeps a stored vector whose similarity equals the threshold, for vectors %s",
      (_, shape) => {
        expect(countPassing(dimensions, shape, 0)).toBeGreaterThanOrEqual(PAIRS - 1);
      },
    );

    test("rules out nearly all stored vectors whose similarity is far below the threshold", () => {
      expect(
        countPassing(dimensions, SHAPES["with evenly distributed components"], 0.35),
      ).toBeLessThan(PAIRS / 50);
    });
  },
);

test.each([
  [1024, true, true],
  [960, true, false],
  [1536, false, false],
])(
  "whether the prefilter is used depends on the query: %i dimensions, only the best match wanted: %s, used: %s",
  (dimensions, wantsBest, isUsed) => {
    const bench = new VectorScratch(dimensions);
    bench.ask(new RandomVectors(dimensions, 1, 1).next(), wantsBest);
    const prefilter = new RowPrefilter();
    prefilter.ask(bench.query);
    expect(prefilter.isUsed).toBe(isUsed);
  },
);
