import * as fc from "fast-check";
import { expect, test } from "vitest";

import { scaled } from "../../../../../test/depth.ts";
import { CompactQuery, CompactVector } from "../../../src/search/vectors/compact-vector.ts";
import { RowForm } from "../../../src/search/vectors/row-form.ts";
import {
  compiledKernel,
  plainKernel,
  type SimilarityKernel,
} from "../../../src/search/vectors/similarity-kernel.ts";
import { VectorMemory } from "../../../src/search/vectors/vector-memory.ts";

/** Finds by binary search the highest threshold at which the stored vector in `slot` passes the prefilter. */
function sampleSum(memory: VectorMemory, slot: number): number {
  let sum = -(2 ** 22);
  for (let step = 2 ** 22; step >= 1; step /= 2) {
    memory.listed[0] = slot;
    sum += step * memory.similarities.siftListed(1, sum + step);
  }
  return sum;
}

/**
 * Returns everything that the kernel computes for the rows: their scores for a query, which rows pass the prefilter, and their
 * pairwise scores.
 */
function allScores(
  kernel: SimilarityKernel,
  form: RowForm,
  rows: Uint32Array,
  query: CompactQuery,
): number[][] {
  const count = rows.length / form.words;
  const memory = new VectorMemory(kernel);
  memory.reserve(count, form.words);
  memory.shape(form.blocks, form.words);
  memory.setRows(rows);
  memory.ask(query);
  memory.similarities.scoreRange(0, count);
  const found = [[...memory.scores.subarray(0, count)]];
  found.push(Array.from({ length: count }, (_, slot) => sampleSum(memory, slot)));
  for (const least of found[1]) {
    for (let place = 0; place < count; place++) memory.listed[place] = count - 1 - place;
    found.push([...memory.listed.subarray(0, memory.similarities.siftListed(count, least))]);
  }
  for (let slot = 0; slot < count; slot++) {
    memory.similarities.repeatRow(slot);
    for (let place = 0; place < count; place++) memory.listed[place] = count - 1 - place;
    memory.similarities.scoreListed(count);
    found.push([...memory.scores.subarray(0, count)]);
  }
  return found;
}

const rowNumbers = fc.integer({ min: 1, max: 4096 }).chain((dimensions) => {
  const form = new RowForm(dimensions);
  const number = fc.double({ min: -1, max: 1, noNaN: true });
  const vector = fc.array(number, { minLength: 7, maxLength: 7 });
  return fc.record({
    form: fc.constant(form),
    seeds: fc.array(vector, { minLength: 2, maxLength: 5 }),
  });
});

test("the WebAssembly kernel and the JavaScript kernel return bit-identical results", async () => {
  const compiled = compiledKernel();
  expect(compiled).not.toBeNull();
  await fc.assert(
    fc.property(rowNumbers, ({ form, seeds }) => {
      const [asked, ...vectors] = seeds.map((seed) =>
        Float64Array.from(
          { length: form.dimensions },
          (_, place) => (seed[place % 7] + Math.sin(place + 1)) / Math.sqrt(form.dimensions),
        ),
      );
      const rows = vectors.flatMap((numbers) => {
        const vector = new CompactVector(form);
        vector.write(numbers);
        return [...vector.words];
      });
      const query = new CompactQuery(form.dimensions);
      query.write(asked);
      const words = Uint32Array.from(rows);
      expect(allScores(compiledKernel()!, form, words, query)).toEqual(
        allScores(plainKernel(), form, words, query),
      );
    }),
    { numRuns: scaled(30) },
  );
});

test.each([1, -1])(
  "no sum in the kernel overflows at the largest query values and quantized values, for a query with sign %i",
  (sign) => {
    const form = new RowForm(4096);
    const vector = new CompactVector(form);
    vector.write(new Float64Array(4096).fill(1));
    const query = new CompactQuery(4096);
    query.write(new Float64Array(4096).fill(sign));
    const found = allScores(compiledKernel()!, form, vector.words, query);
    expect(found[1]).toEqual([sign * 7 * 128 * 127 * 15]);
    expect(found).toEqual(allScores(plainKernel(), form, vector.words, query));
  },
);
