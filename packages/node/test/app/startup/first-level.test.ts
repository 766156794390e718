/** How long a node of a new cluster waits for the level that its commands need. */
import { describe, expect, it } from "vitest";
import { FEATURE_LEVEL_MAX, FEATURE_LEVEL_MIN } from "../../../src/engine/feature-level.ts";
import {
  FIRST_LEVEL_WAIT_MS,
  firstLevelRaised,
  FOUNDER_WAIT_MS,
} from "../../../src/app/startup/first-level.ts";

const STEP_MS = 500;
const NEW = FEATURE_LEVEL_MAX;

/** By a clock that goes a step at each look. */
async function waitedMs(
  supported: readonly (number | null)[],
  raisedAtMs: number,
  signal = new AbortController().signal,
): Promise<number> {
  let nowMs = 0;
  await firstLevelRaised({
    level: () => ((nowMs += STEP_MS) >= raisedAtMs ? NEW : FEATURE_LEVEL_MIN),
    supportedLevels: () => supported,
    monotonicNowMs: () => nowMs,
    signal,
  });
  return nowMs;
}

describe("The first level", () => {
  it.each([[[NEW]], [[NEW, NEW, NEW]]])("is waited for while a disk is slow: %j", async (all) => {
    expect(await waitedMs(all, 3 * FOUNDER_WAIT_MS)).toBe(3 * FOUNDER_WAIT_MS);
  });

  it.each([null, FEATURE_LEVEL_MIN])(
    "is soon done without when a founder says %j",
    async (said) => {
      expect(await waitedMs([NEW, NEW, said], Infinity)).toBe(FOUNDER_WAIT_MS);
    },
  );

  it("is not waited for without end", async () => {
    expect(await waitedMs([NEW], Infinity)).toBe(FIRST_LEVEL_WAIT_MS);
  });

  it("is not waited for by a node that stops", async () => {
    expect(await waitedMs([NEW], Infinity, AbortSignal.abort())).toBe(STEP_MS);
  });
});
