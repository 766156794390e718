import { expect, test } from "vitest";

import { VectorSpace } from "../../../src/search/vectors/vector-space.ts";
import { cosine } from "./exact-space.ts";
import { RandomVectors } from "../../engine/vectors/random-vectors.ts";

test("results are ordered by similarity, and exclude removed vectors", () => {
  const space = new VectorSpace(2);
  space.add(1, Float32Array.of(1, 0));
  space.add(2, Float32Array.of(3, 3));
  space.add(3, Float32Array.of(0, 1));
  expect(space.nearest(Float32Array.of(2, 1), 2).map(({ id }) => id)).toEqual([2, 1]);
  expect(space.remove(2)).toBe(true);
  expect(space.remove(2)).toBe(false);
  expect(space.nearest(Float32Array.of(2, 1), 9).map(({ id }) => id)).toEqual([1, 3]);
  expect(space.nearest(Float32Array.of(2, 1), 0)).toEqual([]);
  expect(space.size).toBe(2);
});

test("an empty vector space finds nothing, also after its last vector was removed", () => {
  const space = new VectorSpace(3, 2);
  const vector = Float32Array.of(1, 2, 3);
  expect(space.nearest(vector, 5)).toEqual([]);
  for (let id = 0; id < 50; id++) space.add(id, Float32Array.of(id, 1, 2));
  for (let id = 0; id < 50; id++) expect(space.remove(id)).toBe(true);
  expect(space.size).toBe(0);
  expect(space.nearest(vector, 5)).toEqual([]);
  expect(space.within(vector, -1)).toEqual([]);
  expect(space.work()).toBe(false);
  space.add(7, vector);
  expect(space.nearest(vector, 5)).toEqual([{ id: 7, similarity: expect.closeTo(1, 2) }]);
});

test.each([1, 2, 3, 31, 32, 33, 100, 384, 1536, 4095, 4096])(
  "similarities are close to the exact cosine similarities with %i dimensions",
  (dimensions) => {
    const space = new VectorSpace(dimensions);
    const random = new RandomVectors(dimensions, 3, dimensions);
    const vectors = Array.from({ length: 20 }, () => random.next());
    vectors.forEach((vector, id) => space.add(id, vector));
    const query = random.next();
    for (const { id, similarity } of space.nearest(query, 20)) {
      expect(Math.abs(similarity - cosine(query, vectors[id]))).toBeLessThan(0.06);
    }
  },
);

test("vectors can still be distinguished if they share a few very large components", () => {
  const space = new VectorSpace(384);
  const random = new RandomVectors(384, 1, 5);
  const spiked = () => random.next().map((number, position) => (position < 2 ? 40 : number));
  const vectors = Array.from({ length: 200 }, spiked);
  vectors.forEach((vector, id) => space.add(id, vector));
  for (const [id, vector] of vectors.entries()) {
    expect(space.nearest(vector, 8).map((found) => found.id)).toContain(id);
  }
});

test("vectors are found both before and after they are linked into the graph", () => {
  const space = new VectorSpace(32, 16, true);
  const random = new RandomVectors(32, 5, 4);
  const vectors = Array.from({ length: 400 }, () => random.next());
  vectors.forEach((vector, id) => space.add(id, vector));
  const expectAll = (): void => {
    for (const [id, vector] of vectors.entries()) {
      if (id % 3 !== 0) expect(space.nearest(vector, 4).map((found) => found.id)).toContain(id);
    }
  };
  const unlinkedBytes = space.usedBytes;
  expectAll();
  for (let id = 0; id < vectors.length; id += 3) expect(space.remove(id)).toBe(true);
  expect(space.work()).toBe(true);
  expectAll();
  while (space.work());
  // The links of the graph take additional memory.
  expect(space.usedBytes).toBeGreaterThan(unlinkedBytes);
  expectAll();
  expect(space.size).toBe(266);
});

test("one vector that is stored under many IDs does not prevent finding other vectors", () => {
  const space = new VectorSpace(64, 16);
  const random = new RandomVectors(64, 5, 9);
  const same = random.next();
  const others = Array.from({ length: 150 }, () => random.next());
  for (let id = 0; id < 300; id++) space.add(id, id % 2 === 0 ? same : others[(id - 1) / 2]);
  while (space.work());
  expect(space.nearest(same, 150).every(({ id }) => id % 2 === 0)).toBe(true);
  for (let id = 0; id < 300; id += 2) expect(space.remove(id)).toBe(true);
  others.forEach((vector, position) => {
    expect(space.nearest(vector, 4).map(({ id }) => id)).toContain(2 * position + 1);
  });
  expect(space.nearest(same, 150).some(({ id }) => id % 2 === 0)).toBe(false);
});

test("a sample is drawn from the whole vector space, with or without a graph", () => {
  const random = new RandomVectors(8, 5, 3);
  for (const scannedMax of [10, 1000]) {
    const space = new VectorSpace(8, scannedMax);
    expect(space.some(5)).toEqual([]);
    for (let id = 0; id < 300; id++) space.add(id, random.next());
    while (space.work());
    for (let id = 0; id < 300; id += 7) space.remove(id);
    const found = space.some(50);
    expect(new Set(found).size).toBe(found.length);
    expect(found.length).toBeGreaterThan(30);
    expect(found.length).toBeLessThanOrEqual(50);
    expect(found.filter((id) => id % 7 === 0)).toEqual([]);
    for (const from of [0, 100, 200]) {
      expect(found.filter((id) => id >= from && id < from + 100).length).toBeGreaterThan(5);
    }
    expect(space.some(1000).length).toBeGreaterThan(200);
    expect(space.some(0)).toEqual([]);
  }
});

test("IDs may be any unsigned 32-bit number", () => {
  const space = new VectorSpace(2, 1);
  const ids = [0, 1, 2 ** 31, 2 ** 32 - 1];
  ids.forEach((id, position) => space.add(id, Float32Array.of(1, position)));
  const found = space.nearest(Float32Array.of(1, 1), 4).map(({ id }) => id);
  expect(found.toSorted((a, b) => a - b)).toEqual(ids);
});

test("a vector space refuses zero vectors, non-finite vectors, wrong dimensions and IDs that are already in use", () => {
  const space = new VectorSpace(2);
  space.add(5, Float32Array.of(1, 1));
  expect(() => space.add(5, Float32Array.of(1, 2))).toThrow("the id 5 already");
  expect(space.remove(5)).toBe(true);
  expect(() => space.add(1, Float32Array.of(0, 0))).toThrow("without a direction");
  expect(() => space.add(1, Float32Array.of(NaN, 1))).toThrow("without a direction");
  expect(() => space.nearest(Float32Array.of(Infinity, 1), 1)).toThrow("without a direction");
  expect(() => space.add(1, Float32Array.of(1))).toThrow("has 1 dimensions, not 2");
  expect(space.size).toBe(0);
  expect(() => new VectorSpace(0)).toThrow("1 to 4096 dimensions");
  expect(() => new VectorSpace(4097)).toThrow("1 to 4096 dimensions");
});
