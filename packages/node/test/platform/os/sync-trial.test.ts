import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { ClockSteps } from "../../../src/platform/os/clock-steps.ts";
import { trySync } from "../../../src/platform/os/sync-trial.ts";

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "ferrite-sync-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

it("the sync measurement reports the disk's sync latency, and leaves no files behind", async () => {
  const directory = temporaryDirectory();
  const trial = await trySync(directory);
  expect(trial?.syncs).toBeGreaterThan(0);
  expect(trial?.medianMs).toBeGreaterThan(0);
  expect(trial?.slowestMs).toBeGreaterThanOrEqual(trial?.medianMs ?? Infinity);
  expect(readdirSync(directory)).toEqual([]);
});

it("the sync measurement gives up at its timeout, and fails if it cannot create a file", async () => {
  expect(await trySync(temporaryDirectory(), 0)).toBeNull();
  await expect(trySync("/proc/ferrite")).rejects.toMatchObject({ code: "ENOENT" });
});

it("ClockSteps measures jumps of the wall clock, and ignores system suspensions and small delays between clock readings", () => {
  const time = { wall: 1_700_000_000_000, boot: 50_000 };
  const steps = new ClockSteps({ wallMs: () => time.wall, sinceBootMs: () => time.boot });
  const pass = (durationMs: number): void => {
    time.wall += durationMs;
    time.boot += durationMs;
  };
  pass(3_600_000);
  time.boot += 10;
  expect(steps.sumMs()).toBe(0);
  time.wall -= 90_000;
  expect(steps.sumMs()).toBe(-90_010);
  time.wall += 90_000;
  expect(steps.sumMs()).toBe(0);
});
