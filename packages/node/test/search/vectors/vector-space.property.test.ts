import * as fc from "fast-check";
import { expect, test } from "vitest";

import { scaled } from "../../../../../test/depth.ts";
import { VectorSpace } from "../../../src/search/vectors/vector-space.ts";
import { ExactSpace } from "./exact-space.ts";
import { RandomVectors } from "../../engine/vectors/random-vectors.ts";

const steps = fc.array(
  fc.record({
    kind: fc.constantFrom("add", "add", "remove", "work", "search"),
    count: fc.integer({ min: 1, max: 60 }),
  }),
  { minLength: 5, maxLength: 30 },
);
const spaces = fc.record({
  dimensions: fc.integer({ min: 4, max: 100 }),
  crowds: fc.integer({ min: 1, max: 9 }),
  seed: fc.nat(),
});

test("after any additions and removals, searches find the nearest vector and all vectors above a similarity threshold", async () => {
  await fc.assert(
    fc.property(spaces, steps, ({ dimensions, crowds, seed }, steps) => {
      const random = new RandomVectors(dimensions, crowds, seed);
      const space = new VectorSpace(dimensions, 12);
      const exact = new ExactSpace();
      let nextId = 0;
      for (const { kind, count } of steps) {
        for (let time = 0; time < count; time++) {
          if (kind === "add") {
            const vector = random.next();
            exact.vectors.set(nextId, vector);
            space.add(nextId++, vector);
          } else if (kind === "remove") {
            const [id] = exact.vectors.keys();
            expect(space.remove(id ?? nextId)).toBe(exact.vectors.delete(id ?? nextId));
          } else if (kind === "work") {
            if (!space.work()) space.review();
          }
        }
        if (kind === "search") compare(space, exact, random.next(), count);
      }
      compare(space, exact, random.next(), 10);
    }),
    { numRuns: scaled(30) },
  );
});

function compare(space: VectorSpace, exact: ExactSpace, query: Float32Array, count: number): void {
  expect(space.size).toBe(exact.vectors.size);
  const all = exact.nearest(query);
  const found = space.nearest(query, count + 15).map(({ id }) => id);
  expect(new Set(found).size).toBe(found.length);
  expect(found.every((id) => exact.vectors.has(id))).toBe(true);
  if (all.length > 0) expect(found).toContain(all[0].id);
  const rivals = space.rivals(query, count + 15).map(({ id }) => id);
  expect(rivals.every((id) => exact.vectors.has(id))).toBe(true);
  if (all.length > 0) expect(rivals).toContain(all[0].id);

  const similarityMin = all[Math.min(count, all.length - 1)]?.similarity ?? 0;
  const within = new Set(space.within(query, similarityMin).map(({ id }) => id));
  const near = all.filter(({ similarity }) => similarity >= similarityMin);
  expect(near.filter(({ id }) => !within.has(id))).toEqual([]);
}
