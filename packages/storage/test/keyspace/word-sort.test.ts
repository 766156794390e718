import * as fc from "fast-check";
import { expect, it } from "vitest";
import { wordAt } from "../../src/keyspace/pages/byte-order.ts";
import { scoreWord } from "../../src/keyspace/values/score-bytes.ts";
import { sortByWords } from "../../src/keyspace/values/word-sort.ts";

const lengths = { maxLength: 400, size: "max" } as const;

it("The radix sort orders strings by their bytes, however long their common prefix is", async () => {
  const endings = fc.array(fc.array(fc.constantFrom(0, 1, 0x7f, 0x80, 0xff)), lengths);
  await fc.assert(
    fc.property(fc.constantFrom(0, 3, 38, 50), endings, (shared, rests) => {
      const texts = rests.map((rest) => Buffer.concat([Buffer.alloc(shared), Buffer.from(rest)]));
      const compare = (left: number, right: number): number =>
        texts[left].compare(texts[right]) || left - right;
      const sorted = sortByWords(texts.length, {
        wordOf: (item, depth) => wordAt(texts[item], 0, texts[item].length, depth),
        compare,
      });
      expect([...sorted]).toEqual([...texts.keys()].toSorted(compare));
    }),
    { numRuns: 40 },
  );
});

it("The radix sort orders scores numerically", async () => {
  const score = fc.oneof(
    fc.double({ noNaN: true }),
    fc.constantFrom(-0, 0),
    fc.integer().map((low) => Math.sign(low) * 2 ** 52 + low),
  );
  await fc.assert(
    fc.property(fc.array(score, lengths), (scores) => {
      const compare = (left: number, right: number): number =>
        scores[left] - scores[right] || left - right;
      const sorted = sortByWords(scores.length, {
        wordOf: (item, depth) => (depth < 2 ? scoreWord(scores[item], depth) : 0),
        compare,
      });
      expect([...sorted]).toEqual([...scores.keys()].toSorted(compare));
    }),
    { numRuns: 40 },
  );
});
