/**
 * Loaded into a node (`NODE_OPTIONS=--import`): at SIGUSR2 it writes how late the event loop was since the last one, as JSON into the
 * file that TEST_LOOP_DELAYS names. `own` is without the time in which the system had given the processor to others.
 */
import { openSync, readSync, renameSync, writeFileSync } from "node:fs";
import { createHistogram } from "node:perf_hooks";
import { isMainThread } from "node:worker_threads";

const RESOLUTION_MS = 1;
const file = process.env["TEST_LOOP_DELAYS"];

/** One for all looks: a new buffer each millisecond would bring collections of its own, which count as gaps. */
const line = Buffer.alloc(128);

/** How long the thread of this open `schedstat` was ready to run and had no processor, in ms. */
function waitedMs(schedstat: number): number {
  const length = readSync(schedstat, line, 0, line.length, 0);
  const [, waitedNs] = line.toString("latin1", 0, length).split(" ");
  return Number(waitedNs) / 1e6;
}

// The program that starts the nodes has it, too.
if (isMainThread && file !== undefined && process.argv.includes("--supervised")) {
  const schedstat = openSync(`/proc/self/task/${process.pid}/schedstat`, "r");
  const all = createHistogram();
  const own = createHistogram();
  let last = { atMs: performance.now(), waitedMs: waitedMs(schedstat) };
  const look = (): void => {
    const now = { atMs: performance.now(), waitedMs: waitedMs(schedstat) };
    const lateMs = now.atMs - last.atMs - RESOLUTION_MS;
    const record = (histogram: typeof all, ms: number): void =>
      histogram.record(Math.max(1, Math.round(ms * 1000)));
    record(all, lateMs);
    record(own, lateMs - (now.waitedMs - last.waitedMs));
    last = now;
    setTimeout(look, RESOLUTION_MS);
  };
  setTimeout(look, RESOLUTION_MS);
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
