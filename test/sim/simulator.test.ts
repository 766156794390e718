import { describe, expect, it } from "vitest";
import { COMMON_FAULTS } from "./fault-kinds.ts";
import { keptSeeds } from "./regression-seeds.ts";
import type { SimulationResult } from "./world/simulation.ts";
import { simulate } from "./world/world.ts";

/** The number of seeds to simulate. This is a small sample; `pnpm sim --seeds N` runs more. */
const SEEDS = 12;

/** Every common fault kind must occur within this many seeds. main.ts checks the rare kinds in longer runs. */
const FAULT_SEEDS_MAX = 100;

const firstRuns = new Map<number, SimulationResult>();

/** Caches results, because several tests use the same run. */
async function firstRun(seed: number): Promise<SimulationResult> {
  const result = firstRuns.get(seed) ?? (await simulate({ seed }));
  firstRuns.set(seed, result);
  return result;
}

describe("the simulated cluster", () => {
  it("violates no guarantee under faults in a sample of seeds", async () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { problems } = await firstRun(seed);
      expect({ seed, problems }).toEqual({ seed, problems: [] });
    }
  });

  it.each([
    { disks: "plain", seed: 4 },
    { disks: "encrypted", seed: 2 },
  ])(
    "replays a seed byte for byte, including the contents of its $disks disks",
    async ({ disks, seed }) => {
      const first = await firstRun(seed);
      expect(first.faults.has("node key rotated")).toBe(disks === "encrypted");
      expect((await simulate({ seed })).traceHash).toBe(first.traceHash);
      expect((await firstRun(seed + 1)).traceHash).not.toBe(first.traceHash);
    },
  );

  it("passes when a seed's faults are limited to the first half, and gives the seed's usual trace when the limit is infinite", async () => {
    const whole = await firstRun(5);
    const part = await simulate({ seed: 5, strikesMax: Math.floor(whole.strikes / 2) });
    expect(part.problems).toEqual([]);
    expect(part.strikes).toBeLessThanOrEqual(whole.strikes);
    expect(part.traceHash).not.toBe(whole.traceHash);
    expect((await simulate({ seed: 5, strikesMax: Infinity })).traceHash).toBe(whole.traceHash);
  });

  it("has regression seeds in seeds.txt, each with a date and a description", () => {
    expect(keptSeeds().length).toBeGreaterThan(0);
    for (const { history } of keptSeeds()) expect(history).toMatch(/^\d{4}-\d\d-\d\d\s+\S/);
  });

  it("injects every common kind of fault within a bounded number of seeds", async () => {
    const missing = new Set(COMMON_FAULTS);
    for (let seed = 1; seed <= FAULT_SEEDS_MAX && missing.size > 0; seed++) {
      for (const kind of (await firstRun(seed)).faults.keys()) missing.delete(kind);
    }
    expect([...missing]).toEqual([]);
  });
});
