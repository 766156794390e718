import { describe, expect, it } from "vitest";
import { MOVE_FAULTS } from "./move-faults.ts";
import { simulateMove, simulateRevocation } from "./move-run.ts";

const SAMPLE_STEP = 37;
const isSampled = process.env["TEST_TIER"] === "quick";

describe("a move of slots under load ends correctly", () => {
  const cases = MOVE_FAULTS.map((fault, seed) => ({ ...fault, seed }));
  it.each(isSampled ? cases.filter(({ seed }) => seed % SAMPLE_STEP === 10) : cases)(
    "if $fault when $step is $moment (seed $seed)",
    ({ seed }) => {
      expect(simulateMove(seed)).toEqual([]);
    },
  );
});

it.each([1, 2, 3, 4])(
  "no shard honours a user after its deletion is acknowledged (seed %i)",
  (seed) => {
    expect(simulateRevocation(seed)).toEqual([]);
  },
);
