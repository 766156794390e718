import { expect, test } from "vitest";
import type { KeyContext } from "../../../../src/engine/commands/command.ts";
import { pickCandidates } from "../../../../src/engine/commands/vector-set/nearest-elements.ts";
import { COST_MAX, scanCost } from "../../../../src/engine/commands/vector-set/scan-cost.ts";
import type { VectorDistance } from "../../../../src/engine/commands/vector-set/vector-distance.ts";

test("In a transaction or script, VSIM scans a vector set up to a size limit and refuses a larger one", () => {
  const options = {
    withScores: false,
    withAttributes: false,
    isExact: false,
    count: 10,
    epsilon: 2,
    explored: 0,
    filter: null,
  };
  const searched = { vector: Float32Array.of(1), distance: {} as VectorDistance };
  const errors: string[] = [];
  const pick = (count: number): unknown => {
    const vectorSets = { count, dimensions: 384 };
    const reply = { error: (text: string) => errors.push(text) };
    const context = { keyspace: { vectorSets }, reply } as unknown as KeyContext;
    return pickCandidates(context, options, searched);
  };
  const largest = Math.floor(COST_MAX / scanCost({ count: 1, dimensions: 384 }, false));
  expect(largest).toBeGreaterThan(200_000);
  expect(pick(largest)).toBe("all");
  expect(errors).toEqual([]);
  expect(pick(largest + 1)).toBe("none");
  expect(errors).toEqual([
    "ERR this vector set is too large to be searched inside of a transaction or a script",
  ]);
});
