import { expect, it } from "vitest";
import { crashAtEveryStep, STEP_CASES } from "./step-crashes.ts";

it.each(STEP_CASES.map((stepCase, seed) => ({ ...stepCase, seed })))(
  "no value is lost by $crash.name at any step of $activity.name segment files (seed $seed)",
  ({ activity, seed }) => {
    const { problems, steps } = crashAtEveryStep(seed);
    expect(problems).toEqual([]);
    expect(steps).toEqual(expect.arrayContaining([...activity.steps]));
  },
);
