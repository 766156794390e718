import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { FIGURES_FILE, rises, type Figures } from "../bench/cost/figures.ts";
import { WORKLOADS } from "../bench/cost/workloads.ts";

const RECORDED = { instructions: 1000, allocatedBytes: 100 };

it("the cost check accepts a lower cost, and a rise of 3%", () => {
  expect(rises(RECORDED, { instructions: 1030, allocatedBytes: 50 })).toEqual([]);
});

it("the cost check reports each cost that has risen by more than 3%, and a workload without recorded figures", () => {
  expect(rises(RECORDED, { instructions: 1031, allocatedBytes: 104 })).toEqual([
    "instructions rose from 1000 to 1031",
    "allocatedBytes rose from 100 to 104",
  ]);
  expect(rises(undefined, RECORDED)).toEqual(["no figures are recorded"]);
});

it("every workload has cost figures", () => {
  const figures: Figures = JSON.parse(readFileSync(FIGURES_FILE, "utf8"));
  expect(Object.keys(figures.workloads).toSorted()).toEqual(Object.keys(WORKLOADS).toSorted());
});
