/** A sample of every-step.test.ts, which runs in the long tier. */
import { expect, it } from "vitest";
import { seedOf } from "./move-faults.ts";
import { simulateMove, simulateRevocation } from "./move-run.ts";
import { SCENARIOS } from "./revocation-run.ts";

it.each([
  ["source leader crashes", "give"],
  ["target loses power", "prepare"],
  ["first is recovered", "give"],
] as const)("a move under load ends correctly after the fault %s at the step %s", (fault, step) => {
  expect(simulateMove(seedOf(fault, step))).toEqual([]);
});

it.each(SCENARIOS)("no shard honours a user after its deletion is acknowledged: %s", (scenario) => {
  expect(simulateRevocation(SCENARIOS.indexOf(scenario) + 1)).toEqual([]);
});
