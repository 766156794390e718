/** What can be run with a seed: the simulator itself, simulated bootstraps, and the directed scenarios in it. */
import { simulateMove, simulateRevocation } from "../shards/move-run.ts";
import { simulate } from "../world/world.ts";
import { bootstrapProblems } from "./bootstraps.ts";
import { SCENARIOS } from "./scenarios/all.ts";
import { playScenario } from "./scenarios/scenario.ts";

/** Problems of one run; none when all is well. */
export type Run = (seed: number) => readonly string[] | Promise<readonly string[]>;

/** Throws RangeError for a name that is none. */
export function runOf(name: string): Run {
  if (name === "faults") return async (seed) => (await simulate({ seed })).problems;
  if (name === "answers") {
    return async (seed) => (await simulate({ seed, hasAnswers: true })).problems;
  }
  if (name === "bootstraps") return bootstrapProblems;
  if (name === "moves") return simulateMove;
  if (name === "revocations") return simulateRevocation;
  const scenario = SCENARIOS.get(name);
  if (scenario === undefined) throw new RangeError(`no scenario is called ${name}`);
  return (seed) => playScenario(scenario, seed);
}
