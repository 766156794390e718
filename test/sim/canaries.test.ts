/**
 * Plants known defects (canaries) in the simulated cluster, to show that the simulator's checks detect them. These tests have their
 * own file, so that they run in parallel with the other simulator tests.
 */
import { describe, expect, it } from "vitest";
import { CANARIES } from "./world/canary.ts";
import { simulate } from "./world/world.ts";

/** Each planted defect must be caught within this many seeds. */
const SEEDS_MAX = 400;

/**
 * For each planted defect, a seed that is known to expose it. Trying this seed first saves minutes; if it no longer works, all
 * seeds are tried. `pnpm sim --canary NAME` finds such a seed.
 */
const KNOWN_SEEDS: Readonly<Record<string, number | undefined>> = {
  "commit-old-term": 20,
  "lose-vote": 14,
  "settle-early": 5,
  "honour-stale": 3,
  "reuse-nonces": 2,
  "in-the-clear": 2,
};

describe("the simulated cluster", () => {
  it.each(Object.entries(CANARIES))("detects the planted defect %s", async (name, canary) => {
    const all = Array.from({ length: SEEDS_MAX }, (_, at) => at + 1);
    for (const seed of new Set([KNOWN_SEEDS[name] ?? 1, ...all])) {
      if ((await simulate({ seed, canary })).problems.length > 0) return;
    }
    expect.fail(`${SEEDS_MAX} seeds did not catch it`);
  });
});
