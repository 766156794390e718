import * as fc from "fast-check";
import { expect, test } from "vitest";

import { IdTable, NOWHERE } from "../../../src/search/vectors/id-table.ts";
import { NearestFew } from "../../../src/engine/vectors/nearest-few.ts";
import { RowForm } from "../../../src/search/vectors/row-form.ts";
import { plainKernel } from "../../../src/search/vectors/similarity-kernel.ts";
import { VectorMemory } from "../../../src/search/vectors/vector-memory.ts";

test("IdTable behaves like a Map", async () => {
  const id = fc.oneof(fc.nat({ max: 40 }), fc.integer({ min: 0, max: 2 ** 32 - 1 }));
  const change = fc.tuple(id, fc.option(fc.nat({ max: 1000 })));
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 300 }), (changes) => {
      const table = new IdTable();
      const map = new Map<number, number>();
      for (const [id, slot] of changes) {
        if (slot === null) {
          table.delete(id);
          map.delete(id);
        } else {
          table.set(id, slot);
          map.set(id, slot);
        }
      }
      expect(table.size).toBe(map.size);
      for (const [id] of changes) expect(table.get(id)).toBe(map.get(id) ?? NOWHERE);
    }),
  );
});

test("NearestFew keeps the most similar items, sorted", async () => {
  const similarities = fc.array(fc.float({ min: -1, max: 1, noNaN: true }), { maxLength: 300 });
  await fc.assert(
    fc.property(similarities, fc.nat({ max: 200 }), (offered, capacity) => {
      const few = new NearestFew().reset(capacity);
      offered.forEach((similarity, item) => few.offer(item, similarity));
      few.sort();
      const best = offered.toSorted((a, b) => b - a).slice(0, capacity);
      expect([...few.similarities.subarray(0, few.size)]).toEqual(best);
      for (let place = 0; place < few.size; place++) {
        expect(offered[few.items[place]]).toBe(few.similarities[place]);
      }
    }),
  );
});

test("VectorMemory keeps its contents when it grows, and reports when it cannot grow", () => {
  const { words, blocks } = new RowForm(384);
  const memory = new VectorMemory(plainKernel());
  memory.shape(blocks, words);
  memory.setRows(Uint32Array.of(1, 2, 3));
  expect(memory.reserve(100_000, words)).toBe(true);
  expect([...memory.words.subarray(12_352 / 4, 12_352 / 4 + 3)]).toEqual([1, 2, 3]);
  const { usedBytes } = memory;
  expect(memory.reserve(2 ** 32 / 4 / words, words)).toBe(false);
  expect(memory.usedBytes).toBe(usedBytes);
});
