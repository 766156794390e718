/**
 * The kinds of seeded run: random simulations, bootstraps, promotions, shard simulations, crashes at every step of writing a
 * tiering segment, and scripted scenarios.
 */
import { simulateMove, simulateRevocation } from "../shards/move-run.ts";
import { simulatePromotions } from "../standby/promotion-run.ts";
import { crashAtEveryStep } from "../tiering/step-crashes.ts";
import { simulate } from "../world/world.ts";
import { bootstrapProblems } from "./bootstraps.ts";
import { SCENARIOS } from "./scenarios/all.ts";
import { playScenario } from "./scenarios/scenario.ts";

/** Runs one seed and returns the problems found. */
export type Run = (seed: number) => readonly string[] | Promise<readonly string[]>;

/** Throws RangeError for an unknown name. */
export function runOf(name: string): Run {
  if (name === "faults") return async (seed) => (await simulate({ seed })).problems;
  if (name === "answers") {
    return async (seed) => (await simulate({ seed, hasAnswers: true })).problems;
  }
  if (name === "bootstraps") return bootstrapProblems;
  if (name === "segment-steps") return (seed) => crashAtEveryStep(seed).problems;
  if (name === "promotions") return simulatePromotions;
  if (name === "moves") return simulateMove;
  if (name === "revocations") return simulateRevocation;
  const scenario = SCENARIOS.get(name);
  if (scenario === undefined) throw new RangeError(`no scenario is called ${name}`);
  return (seed) => playScenario(scenario, seed);
}
