import { execFileSync } from "node:child_process";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NodeFileSystem } from "@ferrite/storage";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { ProgressRecorder } from "../../../src/app/startup/safe-mode/progress-recorder.ts";
import { PAUSED } from "../../../src/app/startup/safe-mode/shared-progress.ts";

const ENTRY = { index: 7, term: 2 };
const WAIT = { timeout: 15_000 };
let dataDir: string;
let file: string;
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), "ferrite-progress-"));
  file = join(dataDir, "apply-progress.json");
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(dataDir, { recursive: true });
});

function open(fileSystem = new NodeFileSystem(), clusterId = "cluster"): ProgressRecorder {
  return new ProgressRecorder({ fileSystem, dataDir, clusterId }, { warn: () => undefined });
}

/** Simulates a fatal error in the second command of a log entry. */
async function crashOnce(): Promise<void> {
  const recorder = open();
  await recorder.started;
  recorder.commandStarts(ENTRY, 1);
  recorder.commandFinished(1);
  recorder.commandStarts(ENTRY, 2);
  await recorder.close();
  await expect.poll(() => readFileSync(file, "utf8")).toContain('"running":{');
}

it("ProgressRecorder remembers across a restart which commands finished and which command was running at a crash, but ignores another cluster's record", async () => {
  await crashOnce();
  const recorder = open();
  await recorder.started;
  await recorder.close();
  expect(recorder.atStart.suspect).toEqual({ ...ENTRY, command: 2, deaths: 1 });
  expect([1, 2].map((command) => recorder.hasFinished({ index: 7, command }))).toEqual([
    true,
    false,
  ]);
  const foreign = open(undefined, "another");
  await foreign.started;
  await foreign.close();
  expect(foreign.atStart).toMatchObject({ suspect: null, finished: { index: 0 } });
});

it("ProgressRecorder pauses its sampling of the running command while the node is idle, and resumes sampling with the next command", async () => {
  const first = open();
  await first.started;
  await first.close();
  const recorder = open();
  await recorder.started;
  const store = vi.spyOn(Atomics, "store");
  recorder.commandStarts({ index: 6, term: 2 }, 1);
  const [cells] = store.mock.calls[0];
  store.mockRestore();
  recorder.commandFinished(1);
  const stored = () => JSON.parse(readFileSync(file, "utf8"));
  for (const command of [1, 2]) {
    await expect.poll(() => Atomics.load(cells, PAUSED), WAIT).toBe(1);
    recorder.commandStarts(ENTRY, command);
    await expect.poll(() => stored().running, WAIT).toEqual({ ...ENTRY, command });
    recorder.commandFinished(command);
    await expect.poll(() => stored().finished, WAIT).toEqual({ index: 7, command });
  }
  await recorder.close();
});

it("after a crash, ProgressRecorder writes each command's position to disk before the command runs, but only until its time budget is used up", async () => {
  await crashOnce();
  const recorder = open();
  await recorder.started;
  let nowMs = 0;
  vi.spyOn(performance, "now").mockImplementation(() => (nowMs += 1000));
  const wait = vi.spyOn(Atomics, "wait");
  for (let index = 8; index < 100; index++) recorder.commandStarts({ index, term: 2 }, 1);
  expect(wait).toHaveBeenCalledTimes(1);
  await recorder.close();
});

it("ProgressRecorder waits only once for a stalled disk, and can be closed while the disk is still stalled", async () => {
  await crashOnce();
  // Simulate a stalled disk by replacing the file with a named pipe. The recorder's worker thread blocks when it opens a pipe that
  // has no reader.
  const fileSystem = new NodeFileSystem();
  vi.spyOn(fileSystem, "open").mockReturnValue(new NodeFileSystem().open(file, "read"));
  rmSync(file);
  execFileSync("mkfifo", [file]);
  const recorder = open(fileSystem);
  const wait = vi.spyOn(Atomics, "wait");
  recorder.commandStarts({ index: 8, term: 2 }, 1);
  expect(wait).toHaveLastReturnedWith("timed-out");
  wait.mockClear();
  recorder.commandFinished(1);
  recorder.commandStarts({ index: 9, term: 2 }, 1);
  expect(wait).not.toHaveBeenCalled();
  await recorder.close();
  const reader = openSync(file, "r+");
  await recorder.started;
  closeSync(reader);
});
