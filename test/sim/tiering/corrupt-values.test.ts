import { expect, it } from "vitest";
import { scaled } from "../../depth.ts";
import { corruptValueScenarios } from "../mutations/scenarios/corrupt-values.ts";
import { playScenario } from "../mutations/scenarios/scenario.ts";

const SEEDS = Array.from({ length: scaled(15) }, (_, at) => at + 1);

it.each(corruptValueScenarios)("$about", { timeout: 300_000 }, (scenario) => {
  const problems = SEEDS.flatMap((seed) =>
    playScenario(scenario, seed).map((problem) => `seed ${seed}: ${problem}`),
  );
  expect(problems).toEqual([]);
});
