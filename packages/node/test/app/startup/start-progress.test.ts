import { pino } from "pino";
import { expect, it } from "vitest";
import { StartProgress } from "../../../src/app/startup/boot/start-progress.ts";

function start(): {
  progress: StartProgress;
  reported: (string | null)[];
  logged: string[];
  readonly pass: (ms: number) => void;
} {
  let nowMs = 0;
  const reported: (string | null)[] = [];
  const logged: string[] = [];
  const progress = new StartProgress({
    logger: pino({ base: null, timestamp: false }, { write: (line) => void logged.push(line) }),
    monotonicMs: () => nowMs,
    onProgress: (problem) => void reported.push(problem),
  });
  return { progress, reported, logged, pass: (ms) => void (nowMs += ms) };
}

it("O01 a starting node exposes its current step and percentage, passes them to onProgress every second, and logs them every 5 s", () => {
  const { progress, reported, logged, pass } = start();
  expect(progress.problem).toBe("starting");
  progress.begins("restoring the snapshot");
  for (let done = 0; done <= 100; done++) {
    progress.reached(done, 200);
    pass(100);
  }
  expect(progress.problem).toBe("restoring the snapshot: 50 %");
  expect(reported).toHaveLength(11);
  expect(reported.slice(0, 3)).toEqual([
    "restoring the snapshot",
    "restoring the snapshot: 5 %",
    "restoring the snapshot: 10 %",
  ]);
  expect(logged.map((line) => JSON.parse(line) as unknown)).toEqual(
    [50, 100].map((done) => ({
      level: 30,
      step: "restoring the snapshot",
      percent: done / 2,
      done,
      total: 200,
      msg: "still starting",
    })),
  );
});

it("O01 a node reports the end of its startup once, and ignores steps that begin later", () => {
  const { progress, reported } = start();
  progress.begins("applying the log");
  progress.ends();
  progress.ends();
  progress.begins("reading the log");
  progress.reached(1, 2);
  expect(progress.problem).toBeNull();
  expect(reported).toEqual(["applying the log", null]);
});
