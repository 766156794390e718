/** Checks that, after any changes to vector sets, an indexed search gives the same results as a linear scan. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { SearchedSets } from "./searched-sets.ts";

const key = fc.constantFrom("a", "b");
const name = fc.constantFrom("e1", "e2", "e3", "e4", "e5", "e6", "e7");
const vector = fc
  .tuple(fc.integer({ min: -3, max: 3 }), fc.integer({ min: 1, max: 3 }))
  .map((numbers) => ["VALUES", "2", ...numbers.map(String)]);
const attribute = fc.constantFrom('{"n":1}', '{"n":2}', "");

type Step = readonly string[];
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc
      .tuple(key, vector, name)
      .map(([set, numbers, element]) => ["VADD", set, ...numbers, element]),
  },
  fc.tuple(fc.constant("VREM"), key, name),
  fc.tuple(fc.constant("VSETATTR"), key, name, attribute),
  fc.tuple(fc.constant("DEL"), key),
  fc.tuple(fc.constant("RENAME"), key, key),
  fc.tuple(fc.constant("COPY"), key, key, fc.constant("REPLACE")),
  fc.constant(["FLUSHALL"]),
  fc.constant(["+another state"]),
  fc.constant(["+the thread is lost"]),
  fc.constant(["+a turn of the event loop"]),
  {
    weight: 4,
    arbitrary: fc
      .tuple(key, vector, fc.constantFrom([], ["FILTER", ".n == 1"], ["COUNT", "2"]))
      .map(([set, numbers, options]) => ["VSIM", set, ...numbers, "WITHSCORES", ...options]),
  },
);

async function applyStep(sets: SearchedSets, words: Step): Promise<void> {
  switch (words[0]) {
    case "VSIM": {
      // `search` uses the index and may wait for its worker thread, whereas `run` always scans the set synchronously.
      const found = await sets.search(...words);
      expect(found).toBe(sets.run(...words));
      return;
    }
    case "+another state":
      return sets.replaceState();
    case "+the thread is lost":
      sets.vectors.emit("exit");
      return;
    case "+a turn of the event loop":
      return new Promise((resolve) => void setImmediate(resolve));
    default:
      sets.run(...words);
  }
}

test("an indexed search gives the same results as a linear scan", async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 60 }), async (steps) => {
      const sets = new SearchedSets({ restartDelayMs: 0 });
      try {
        for (const words of steps) await applyStep(sets, words);
      } finally {
        await sets.index.close();
      }
    }),
    { numRuns: scaled(100) },
  );
});
