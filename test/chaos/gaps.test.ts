import { describe, expect, it } from "vitest";
import { gapsOf, joined, statisticsOf } from "./gaps.ts";
import type { MadeFault } from "./nemesis.ts";

const FAULT: MadeFault = {
  kind: "kill-leader",
  about: "",
  hit: [0],
  keepsMajority: true,
  startedMs: 1000,
  endedMs: 3000,
  wellMs: 4000,
};

describe("the unavailability window of a fault", () => {
  it("is the longest gap between consecutive acknowledged writes, among the gaps that overlap the fault", () => {
    const acknowledgedMs = [100, 900, 1400, 3900, 4300, 9000];
    expect(gapsOf(FAULT, [{ node: 1, acknowledgedMs }])).toEqual([2500]);
  });

  it("may start before the fault, and lasts until recovery if no later write is acknowledged", () => {
    expect(gapsOf(FAULT, [{ node: 1, acknowledgedMs: [200, 2200] }])).toEqual([2000]);
    expect(gapsOf(FAULT, [{ node: 1, acknowledgedMs: [950] }])).toEqual([3050]);
  });

  it("ignores the clients of the node that the fault hit", () => {
    expect(gapsOf(FAULT, [{ node: 0, acknowledgedMs: [] }])).toEqual([]);
  });

  it("is the time from the fault's end to each client's first write if the fault leaves no quorum", () => {
    const fault = { ...FAULT, keepsMajority: false };
    expect(gapsOf(fault, [{ node: 0, acknowledgedMs: [900, 3250, 3300] }])).toEqual([250]);
  });
});

it("two overlapping faults leave no quorum if together they hit a majority of the nodes", () => {
  const other = { ...FAULT, hit: [1], startedMs: 500, endedMs: 2000 };
  expect(joined([FAULT, other], 3)).toMatchObject({
    hit: [0, 1],
    keepsMajority: false,
    startedMs: 500,
    endedMs: 3000,
  });
  expect(joined([FAULT, other], 5).keepsMajority).toBe(true);
  expect(joined([FAULT], 3).keepsMajority).toBe(true);
});

it("the statistics are percentiles of the measured windows, or null if there are none", () => {
  expect(statisticsOf([])).toBeNull();
  expect(statisticsOf([5, 1, 3])).toEqual({ count: 3, p50Ms: 3, p99Ms: 5, maxMs: 5 });
});
