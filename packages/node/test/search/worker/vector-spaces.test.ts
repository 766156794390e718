/**
 * Tests searches among tight clusters of vectors. Embeddings of templated prompts form such clusters, and a plain nearest-neighbour
 * graph fails to find many of their vectors.
 */
import { expect, it, vi } from "vitest";
import { VectorSpaces } from "../../../src/search/worker/vector-spaces.ts";
import { VectorSpace } from "../../../src/search/vectors/vector-space.ts";
import { RandomVectors } from "../../engine/vectors/random-vectors.ts";

const DIMENSIONS = 384;

function cluster(seed: number, count: number, apart: (place: number) => number): Float32Array[] {
  const random = new RandomVectors(DIMENSIONS, 1, seed);
  return Array.from({ length: count }, (_, place) => random.next(apart(place)));
}

function fill(spaces: VectorSpaces, space: number, vectors: readonly Float32Array[]): void {
  for (const [number, vector] of vectors.entries()) spaces.change(space, number, vector);
}

/** Returns the fraction of vectors that are not found by a search for the same vector. */
function missedShare(vectors: readonly Float32Array[]): number {
  const spaces = new VectorSpaces();
  fill(spaces, 1, vectors);
  while (spaces.work());
  const missed = vectors.filter((query, number) => {
    return !spaces.find({ kind: "rivals", space: 1, query, count: 16 }).includes(number);
  });
  return missed.length / vectors.length;
}

it("a search finds nearly all vectors of clusters that were added one after another", () => {
  const clusters = Array.from({ length: 50 }, (_, seed) => cluster(seed + 1, 120, () => 0.3));
  expect(missedShare(clusters.flat())).toBeLessThan(0.002);
});

it("a search finds nearly all vectors of a cluster that surrounds a few central vectors", () => {
  const vectors = cluster(1, 3000, (place) => (place % 500 === 499 ? 0.05 : 0.6));
  expect(missedShare(vectors)).toBeLessThan(0.002);
});

it("a search returns a vector exactly once even if no graph link leads to it, and no longer after it is removed", () => {
  const vectors = cluster(1, 3000, (place) => (place % 20 === 19 ? 0.05 : 0.6));
  const spaces = new VectorSpaces();
  fill(spaces, 1, vectors);
  while (spaces.work());
  for (let number = 0; number < vectors.length; number += 10) {
    const search = { kind: "rivals", space: 1, query: vectors[number], count: 16 } as const;
    expect([...spaces.find(search)]).toEqual([number]);
    spaces.change(1, number, new Float32Array(0));
    expect([...spaces.find(search)]).not.toContain(number);
  }
});

it("the worker postpones its graph reachability checks until no vector space has vectors waiting to be linked", () => {
  const spaces = new VectorSpaces();
  for (const space of [1, 2])
    fill(
      spaces,
      space,
      cluster(space, 2600, () => 0.6),
    );
  const review = vi.spyOn(VectorSpace.prototype, "review");
  while (review.mock.calls.length < 4) expect(spaces.work()).toBe(true);
  const reviewed = new Set(review.mock.contexts as VectorSpace[]);
  expect([...reviewed].map(({ waitingBytes }) => waitingBytes)).toEqual([0, 0]);
});

it("the worker builds the graph of a vector space that is being searched before that of a space that was filled earlier", () => {
  const spaces = new VectorSpaces();
  const vectors = cluster(1, 3000, () => 0.6);
  fill(spaces, 1, vectors);
  fill(spaces, 2, vectors.slice(0, 2600));
  const work = vi.spyOn(VectorSpace.prototype, "work");
  spaces.work();
  spaces.find({ kind: "rivals", space: 2, query: vectors[0], count: 16 });
  spaces.work();
  expect((work.mock.contexts as VectorSpace[]).map(({ size }) => size)).toEqual([3000, 2600]);
});

it("a vector space that was searched once and keeps changing does not keep its indexing priority", () => {
  const spaces = new VectorSpaces();
  const vectors = cluster(1, 3000, () => 0.6);
  fill(spaces, 1, vectors);
  spaces.change(2, 0, vectors[0]);
  spaces.find({ kind: "rivals", space: 2, query: vectors[0], count: 16 });
  const work = vi.spyOn(VectorSpace.prototype, "work");
  for (let number = 1; number <= 3; number++) {
    spaces.change(2, number, vectors[number]);
    spaces.work();
  }
  expect((work.mock.contexts as VectorSpace[]).map(({ size }) => size)).toEqual([4, 3000, 3000]);
});
