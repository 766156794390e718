import { GCProfiler } from "node:v8";
import { expect, it } from "vitest";
import { countReceivedBytes, YOUNG_COLLECTION_BYTES } from "../../../src/platform/os/young-gc.ts";

it("collects the young generation once for each limit of received bytes", () => {
  const profiler = new GCProfiler();
  profiler.start();
  for (let read = 0; read < 10 * 64; read += 1) countReceivedBytes(YOUNG_COLLECTION_BYTES / 64);
  const young = profiler.stop().statistics.filter(({ gcType }) => gcType === "Scavenge");
  expect(young.length).toBeGreaterThanOrEqual(10);
  // V8 may add collections of its own.
  expect(young.length).toBeLessThan(15);
});
