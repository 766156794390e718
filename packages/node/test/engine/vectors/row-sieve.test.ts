import { describe, expect, test } from "vitest";

import { scaled } from "../../../../../test/depth.ts";
import { RowPrefilter } from "../../../src/engine/vectors/graph-walk.ts";
import { similarityKernel } from "../../../src/engine/vectors/similarity-kernel.ts";
import { VectorMemory } from "../../../src/engine/vectors/vector-memory.ts";
import { VectorScratch } from "../../../src/engine/vectors/vector-scratch.ts";
import { cosine } from "./exact-space.ts";
import { RandomVectors } from "./random-vectors.ts";

const PAIRS = scaled(300);

type Shape = (number: number, place: number, all: Float32Array) => number;
const SHAPES: Readonly<Record<string, Shape>> = {
  "that are even": (number) => number,
  "with a few very large numbers": (number, place) => (place % 400 === 194 ? 8 : number),
  "that are filled up with zeros": (number, place) => (place < 384 ? number : 0),
  "whose first numbers say most": (number, place) => number / Math.sqrt(place + 8),
  "whose last numbers say all": (number, place, all) => (all.length - place > 256 ? 0 : number),
  "that are mostly zeros": (number) => (Math.abs(number) > 1.3 ? number : 0),
};

/** How many rows stay, each for a query of its own, when the walk wants those that are more similar than it is by `ahead`. */
function staying(dimensions: number, shape: Shape, ahead: number): number {
  const random = new RandomVectors(dimensions, 2, 3);
  const bench = new VectorScratch(dimensions);
  const memory = new VectorMemory(similarityKernel());
  memory.shape(bench.form.blocks, bench.form.words);
  const sieve = new RowPrefilter();
  let count = 0;
  for (let pair = 0; pair < PAIRS; pair++) {
    const [query, row] = [random.next().map(shape), random.next().map(shape)];
    bench.shorten(row);
    memory.setRows(bench.vector.words);
    bench.ask(query, true);
    memory.ask(bench.query);
    sieve.ask(bench.query);
    const score = (cosine(query, row) + ahead) / bench.query.factor;
    count += memory.similarities.siftListed(1, sieve.leastSum(score, score));
  }
  return count;
}

describe.each([1024, 1100, 1536, 3072])("a sieve for %i dimensions", (dimensions) => {
  test.each(Object.entries(SHAPES))(
    "of vectors %s leaves who is as near as the best",
    (_, shape) => {
      expect(staying(dimensions, shape, 0)).toBeGreaterThanOrEqual(PAIRS - 1);
    },
  );

  test("takes out nearly all who are far behind", () => {
    expect(staying(dimensions, SHAPES["that are even"], 0.35)).toBeLessThan(PAIRS / 50);
  });
});

test.each([
  [1024, true, true],
  [960, true, false],
  [1536, false, false],
])(
  "with %i dimensions, the best alone wanted: %s, it is used: %s",
  (dimensions, wantsBest, isUsed) => {
    const bench = new VectorScratch(dimensions);
    bench.ask(new RandomVectors(dimensions, 1, 1).next(), wantsBest);
    const sieve = new RowPrefilter();
    sieve.ask(bench.query);
    expect(sieve.isUsed).toBe(isUsed);
  },
);
