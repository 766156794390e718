import { beforeEach, describe, expect, it } from "vitest";
import {
  BOOT_CLOCK_STEP_MS,
  ContinuousClock,
  machineTime,
} from "../../../src/platform/os/continuous-clock.ts";

/**
 * The largest possible error in the measured length of a system suspension. It is two ticks of the boot clock, because the readings
 * before and after the suspension are both rounded down.
 */
const LOST_MS_MAX = 2 * BOOT_CLOCK_STEP_MS;
const MINUTE_MS = 60_000;

let runningMs: number;
let sleptMs: number;
let wallSetMs: number;
let bootClockReads: number;
let suspensions: number[];
let clock: ContinuousClock;

beforeEach(() => {
  runningMs = 5000.25;
  sleptMs = 0;
  wallSetMs = 1_700_000_000_000;
  suspensions = [];
  clock = new ContinuousClock(
    {
      wallMs: () => Math.floor(wallSetMs + runningMs + sleptMs),
      runningMs: () => runningMs,
      sinceBootMs: () => {
        bootClockReads++;
        const sinceBootMs = 987_654 + runningMs + sleptMs;
        return sinceBootMs - (sinceBootMs % BOOT_CLOCK_STEP_MS);
      },
    },
    (ms) => void suspensions.push(ms),
  );
  bootClockReads = 0;
});

describe("the continuous clock (monotonic time that includes system suspensions)", () => {
  it("follows the monotonic clock while the machine is awake, and never reads the boot clock", () => {
    for (let check = 0; check < 1000; check++) {
      runningMs += 7.3;
      expect(clock.checkedMs()).toBe(runningMs);
      expect(clock.monotonicMs()).toBe(runningMs);
    }
    expect(bootClockReads).toBe(0);
  });

  it("adds each suspension at the next check, with a total error of at most two ticks of the boot clock", () => {
    for (let night = 1; night <= 5; night++) {
      sleptMs += MINUTE_MS;
      const missingMs = runningMs + sleptMs - clock.checkedMs();
      expect(missingMs).toBeGreaterThanOrEqual(0);
      expect(missingMs).toBeLessThanOrEqual(LOST_MS_MAX);
      expect(clock.monotonicMs()).toBe(clock.checkedMs());
      expect(suspensions).toHaveLength(night);
      runningMs += 1234.5;
    }
    expect(suspensions[0]).toBeCloseTo(MINUTE_MS, -2);
  });

  it("ignores wall clock steps in either direction", () => {
    for (const jumpMs of [3_600_000, -7_200_000, 40]) {
      wallSetMs += jumpMs;
      expect(clock.checkedMs()).toBe(runningMs);
    }
    expect(suspensions).toEqual([]);
    expect(clock.nowMs()).toBe(Math.floor(wallSetMs + runningMs));
  });

  it("counts a suspension during which the wall clock was set back by more", () => {
    const beforeMs = clock.checkedMs();
    sleptMs += 60_000;
    wallSetMs -= 3_600_000;
    expect(clock.checkedMs() - beforeMs).toBeGreaterThanOrEqual(60_000 - LOST_MS_MAX);
  });

  it("distinguishes a suspension from a simultaneous wall clock step", () => {
    sleptMs += MINUTE_MS;
    wallSetMs += 3_600_000;
    expect(clock.checkedMs() - runningMs).toBeCloseTo(MINUTE_MS, -2);
  });

  it("relies on system clocks that roughly agree on the elapsed time", async () => {
    // The process may stall between two readings, so the monotonic clock is read both before and after the boot clock and the wall
    // clock.
    const read = (): number[] => [
      machineTime.runningMs(),
      machineTime.sinceBootMs(),
      machineTime.wallMs(),
      machineTime.runningMs(),
    ];
    const before = read();
    await new Promise((resolve) => setTimeout(resolve, 50));
    const after = read();
    const [, sinceBoot, wall] = after.map((ms, at) => ms - before[at]);
    const [runningMin, runningMax] = [after[0] - before[3], after[3] - before[0]];
    expect(runningMin).toBeGreaterThan(45);
    expect(sinceBoot).toBeGreaterThan(runningMin - 1000);
    expect(sinceBoot).toBeLessThan(runningMax + 1000);
    expect(wall).toBeLessThan(runningMax + 1000);
  });
});
