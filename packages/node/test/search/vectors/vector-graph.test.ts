import { beforeAll, expect, test } from "vitest";

import { VectorSpace } from "../../../src/search/vectors/vector-space.ts";
import { ExactSpace } from "./exact-space.ts";
import { RandomVectors } from "../../engine/vectors/random-vectors.ts";

const DIMENSIONS = 64;
const COUNT = 1200;
const random = new RandomVectors(DIMENSIONS, 40, 1);
const space = new VectorSpace(DIMENSIONS, 60);
const exact = new ExactSpace();

beforeAll(() => {
  for (let id = 0; id < COUNT; id++) add(id);
});

function add(id: number): void {
  const vector = random.next();
  exact.vectors.set(id, vector);
  space.add(id, vector);
}

function remove(id: number): void {
  exact.vectors.delete(id);
  expect(space.remove(id)).toBe(true);
}

/** Runs 50 searches, and counts those in which both `nearest` and `rivals` return the true nearest vector among their 16 results. */
function searchesThatFind(): number {
  return Array.from({ length: 50 }, () => random.next()).filter((query) => {
    const [best] = exact.nearest(query);
    const searches = [space.nearest(query, 16), space.rivals(query, 16)];
    return searches.every((found) => found.some(({ id }) => id === best.id));
  }).length;
}

test("a graph search finds the true nearest vector for at least 49 of 50 queries", () => {
  expect(searchesThatFind()).toBeGreaterThanOrEqual(49);
});

test("the search for the best candidates (`rivals`) returns only one vector if that vector is far nearer than all others", () => {
  for (let id = 0; id < COUNT; id += 100) {
    expect(space.rivals(exact.vectors.get(id)!, 16).map((found) => found.id)).toEqual([id]);
  }
});

test("removed vectors do not prevent finding others, before or after the graph is repaired", () => {
  for (let id = 0; id < COUNT; id += 2) remove(id);
  expect(searchesThatFind()).toBeGreaterThanOrEqual(49);
  while (space.work());
  expect(searchesThatFind()).toBeGreaterThanOrEqual(49);
});

test("the memory of removed vectors is reused", () => {
  const before = space.usedBytes;
  for (let id = 0; id < COUNT; id += 2) add(id);
  while (space.work());
  expect(space.usedBytes).toBeLessThan(before * 1.2);
  expect(searchesThatFind()).toBeGreaterThanOrEqual(49);
});

test("memory is released when most vectors are removed", () => {
  const before = space.usedBytes;
  for (let id = 0; id < COUNT; id++) if (id % 40 !== 0) remove(id);
  while (space.work());
  expect(space.usedBytes).toBeLessThan(before / 10);
  expect(searchesThatFind()).toBe(50);
});

test.each([
  ["so large that its entry points (landmarks) form a graph too", 64, 8000],
  ["of high-dimensional vectors, whose searches stop earlier,", 1536, 1200],
])(
  "a graph %s finds the nearest vector",
  (_, dimensions, count) => {
    const vectors = new RandomVectors(dimensions, 10, 2);
    const [graph, all] = [new VectorSpace(dimensions, 4), new ExactSpace()];
    for (let id = 0; id < count; id++) {
      all.vectors.set(id, vectors.next());
      graph.add(id, all.vectors.get(id)!);
    }
    const missed = Array.from({ length: 50 }, () => vectors.next()).filter((query) => {
      const [best] = all.nearest(query);
      return !graph.rivals(query, 16).some(({ id }) => id === best.id);
    });
    expect(missed).toHaveLength(0);
  },
  60_000,
);
