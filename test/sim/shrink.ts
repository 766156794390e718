/** Shrinks a failing run to fewer faults and less time, as long as it still fails. */
import type { SimulationOptions, SimulationResult } from "./world/simulation.ts";
import { simulate } from "./world/world.ts";

export interface ShrunkRun {
  readonly options: SimulationOptions;
  readonly result: SimulationResult;
  /** Number of runs that the search took. */
  readonly runs: number;
}

/** Returns null if the seed does not fail. */
export async function shrink(seed: number): Promise<ShrunkRun | null> {
  const whole = await simulate({ seed });
  if (whole.problems.length === 0) return null;
  let best: ShrunkRun = { options: { seed }, result: whole, runs: 1 };
  const tries = async (options: SimulationOptions): Promise<boolean> => {
    const result = await simulate(options);
    const runs = best.runs + 1;
    const fails = result.problems.length > 0;
    best = fails ? { options, result, runs } : { ...best, runs };
    return fails;
  };
  // Random draws before a fault do not depend on later faults, so the shorter run is a prefix of the original.
  const strikesMax = await smallest(whole.strikes, (count) =>
    tries({ ...best.options, strikesMax: count }),
  );
  const options = { seed, strikesMax };
  await smallest(Math.ceil(whole.safetyMs), (safetyMs) => tries({ ...options, safetyMs }));
  return best;
}

/** Binary search, where `most` is known to fail. Failure is not monotonic, so the result may not be the minimum. */
async function smallest(most: number, fails: (value: number) => Promise<boolean>): Promise<number> {
  let low = 0;
  let high = most;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (await fails(middle)) high = middle;
    else low = middle + 1;
  }
  return high;
}
