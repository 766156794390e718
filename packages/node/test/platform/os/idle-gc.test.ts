import { describe, expect, it } from "vitest";
import {
  GARBAGE_BYTES_MIN,
  IDLE_GROWTH_BYTES,
  IDLE_UTILIZATION,
  IdleWatch,
} from "../../../src/platform/os/idle-gc.ts";

const GARBAGE = GARBAGE_BYTES_MIN;

/**
 * Feeds IdleWatch one memory overhead sample per interval, and returns the indexes of the intervals after which it asks for a
 * garbage collection.
 */
function collections(
  overheads: readonly number[],
  busyIntervals: readonly number[] = [],
): number[] {
  const watch = new IdleWatch(0);
  return overheads.flatMap((overheadBytes, interval) => {
    const utilization = busyIntervals.includes(interval) ? IDLE_UTILIZATION : 0;
    return watch.isCollectionDue({ utilization, overheadBytes }) ? [interval] : [];
  });
}

const steady = (bytes: number, count: number): number[] => Array<number>(count).fill(bytes);

describe("An idle garbage collection", () => {
  it("runs two idle intervals after the memory overhead grew, and only once if it frees nothing", () => {
    expect(collections(steady(GARBAGE, 20))).toEqual([2]);
  });

  it("does not run while the amount of garbage is below the threshold", () => {
    expect(collections(steady(GARBAGE - 1, 20))).toEqual([]);
  });

  it("waits while the event loop is busy", () => {
    expect(collections(steady(GARBAGE, 10), [2, 4, 6])).toEqual([8]);
  });

  it("waits while memory keeps growing, even if the loop is nearly idle", () => {
    const growing = Array.from({ length: 30 }, (_, interval) => (interval + 1) * IDLE_GROWTH_BYTES);
    expect(collections([...growing, ...steady(growing.at(-1)!, 3)])).toEqual([31]);
  });

  it("runs again when new garbage accumulates", () => {
    expect(collections([...steady(10 * GARBAGE, 3), 0, ...steady(GARBAGE, 3)])).toEqual([2, 6]);
  });
});
