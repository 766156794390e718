/**
 * Preloaded into a node (`NODE_OPTIONS=--import`). On SIGUSR2 it writes the event loop delays since the previous signal
 * as JSON to the file that TEST_LOOP_DELAYS names. `own` excludes the time in which the thread waited for a CPU.
 */
import { openSync, readSync, renameSync, writeFileSync } from "node:fs";
import { createHistogram } from "node:perf_hooks";
import { isMainThread } from "node:worker_threads";

const RESOLUTION_MS = 1;
const file = process.env["TEST_LOOP_DELAYS"];

/** Reused, because a new buffer each millisecond would cause garbage collections that count as delays. */
const line = Buffer.alloc(128);

/** The thread's total run-queue wait, from its open `schedstat` file. */
function waitedMs(schedstat: number): number {
  const length = readSync(schedstat, line, 0, line.length, 0);
  const [, waitedNs] = line.toString("latin1", 0, length).split(" ");
  return Number(waitedNs) / 1e6;
}

// The supervisor that starts the nodes preloads this file too.
if (isMainThread && file !== undefined && process.argv.includes("--supervised")) {
  const schedstat = openSync(`/proc/self/task/${process.pid}/schedstat`, "r");
  const all = createHistogram();
  const own = createHistogram();
  let last = { atMs: performance.now(), waitedMs: waitedMs(schedstat) };
  const sample = (): void => {
    const now = { atMs: performance.now(), waitedMs: waitedMs(schedstat) };
    const lateMs = now.atMs - last.atMs - RESOLUTION_MS;
    const record = (histogram: typeof all, ms: number): void =>
      histogram.record(Math.max(1, Math.round(ms * 1000)));
    record(all, lateMs);
    record(own, lateMs - (now.waitedMs - last.waitedMs));
    last = now;
    setTimeout(sample, RESOLUTION_MS);
  };
  setTimeout(sample, RESOLUTION_MS);
  process.on("SIGUSR2", () => {
    const taken = [all, own].map((histogram) => {
      const seen = { p999Ms: histogram.percentile(99.9) / 1000, maxMs: histogram.max / 1000 };
      histogram.reset();
      return seen;
    });
    writeFileSync(`${file}.new`, JSON.stringify({ all: taken[0], own: taken[1] }));
    renameSync(`${file}.new`, file);
  });
}
