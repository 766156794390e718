import * as fc from "fast-check";
import { expect, test } from "vitest";
import { partialSort } from "../../../src/engine/commands/algorithms/partial-sort.ts";

test("A partial sort gives the same requested range as a full sort, and loses no element", async () => {
  const few = fc.array(fc.nat({ max: 20 }), { maxLength: 200, size: "max" });
  const many = fc.array(fc.integer(), { maxLength: 200, size: "max" });
  await fc.assert(
    fc.property(fc.oneof(few, many), fc.nat({ max: 200 }), fc.nat({ max: 200 }), (items, a, b) => {
      const part = { from: Math.min(a, b), to: Math.max(a, b) };
      const compare = (left: number, right: number): number =>
        left < right ? -1 : Number(left > right);
      const sorted = items.toSorted(compare);
      const partly = [...items];
      partialSort(partly, compare, part);
      expect(partly.slice(part.from, part.to)).toEqual(sorted.slice(part.from, part.to));
      expect(partly.toSorted(compare)).toEqual(sorted);
    }),
  );
});

test("A partial sort keeps its recursion depth logarithmic, even on input that forces the worst pivots", () => {
  // The comparator fixes each value only when it is first needed, and makes every pivot the lowest value (McIlroy, "A killer
  // adversary for quicksort").
  const count = 1024;
  const values = new Int32Array(count).fill(count);
  const depths = new Set<number>();
  let given = 0;
  let pivot = 0;
  const compare = (left: number, right: number): number => {
    if (values[left] === count && values[right] === count) {
      values[left === pivot ? left : right] = given++;
      depths.add(stackDepth());
    }
    if (values[left] === count) pivot = left;
    else if (values[right] === count) pivot = right;
    return values[left] - values[right];
  };
  const items = [...values.keys()];
  partialSort(items, compare, { from: 0, to: count });
  expect(Int32Array.from(items, (item) => values[item])).toEqual(values.toSorted());
  expect(Math.max(...depths) - Math.min(...depths)).toBeLessThanOrEqual(Math.log2(count));
});

function stackDepth(): number {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = Infinity;
  const { stack = "" } = new Error("here");
  Error.stackTraceLimit = stackTraceLimit;
  return stack.split("\n").length;
}
