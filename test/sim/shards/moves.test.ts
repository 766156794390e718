/** A sample of every-step.test.ts and independence.test.ts, which run in the long tier. */
import { expect, it } from "vitest";
import { seedOf } from "./move-faults.ts";
import { simulateMove, simulateRevocation } from "./move-run.ts";
import { SCENARIOS, seedOfScenario } from "./revocation-scenarios.ts";

it.each([
  ["source leader crashes", "give"],
  ["target loses power", "prepare"],
  ["first is recovered", "give"],
] as const)(
  "a slot move under load ends correctly after the fault '%s' at the move's step '%s'",
  (fault, step) => {
    expect(simulateMove(seedOf(fault, step))).toEqual([]);
  },
);

it.each(SCENARIOS.slice(0, 5))(
  "no shard authenticates a user once the user's deletion is acknowledged: %s",
  (scenario) => {
    expect(simulateRevocation(seedOfScenario(scenario))).toEqual([]);
  },
);
