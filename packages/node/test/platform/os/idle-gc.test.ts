import { describe, expect, it } from "vitest";
import {
  GARBAGE_BYTES_MIN,
  IDLE_GROWTH_BYTES,
  IDLE_UTILIZATION,
  IdleWatch,
} from "../../../src/platform/os/idle-gc.ts";

const GARBAGE = GARBAGE_BYTES_MIN;

/** The moments, counted from 0, at whose end a collection begins. */
function collections(overheads: readonly number[], busyMoments: readonly number[] = []): number[] {
  const watch = new IdleWatch(0);
  return overheads.flatMap((overheadBytes, moment) => {
    const utilization = busyMoments.includes(moment) ? IDLE_UTILIZATION : 0;
    return watch.isCollectionDue({ utilization, overheadBytes }) ? [moment] : [];
  });
}

const steady = (bytes: number, count: number): number[] => Array<number>(count).fill(bytes);

describe("A collection at rest", () => {
  it("comes two quiet moments after the overhead has grown, and once if it frees nothing", () => {
    expect(collections(steady(GARBAGE, 20))).toEqual([2]);
  });

  it("does not come for less", () => {
    expect(collections(steady(GARBAGE - 1, 20))).toEqual([]);
  });

  it("waits while the loop works", () => {
    expect(collections(steady(GARBAGE, 10), [2, 4, 6])).toEqual([8]);
  });

  it("waits while more is added, however little work that takes", () => {
    const growing = Array.from({ length: 30 }, (_, moment) => (moment + 1) * IDLE_GROWTH_BYTES);
    expect(collections([...growing, ...steady(growing.at(-1)!, 3)])).toEqual([31]);
  });

  it("comes again for what is added to what it left", () => {
    expect(collections([...steady(10 * GARBAGE, 3), 0, ...steady(GARBAGE, 3)])).toEqual([2, 6]);
  });
});
