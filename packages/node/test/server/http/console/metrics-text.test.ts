import { expect, it } from "vitest";
import {
  growth,
  quantile,
  readMetrics,
} from "../../../../src/server/http/console/page/metrics-text.ts";

/** A histogram whose ranges end at 0.1 s, 1 s and never. */
function reading(within: number, later: number, never = 0): ReadonlyMap<string, number> {
  const counts = [
    ["0.1", within],
    ["1", within + later],
    ["+Inf", within + later + never],
  ];
  const lines = counts.map(([le, count]) => `x_bucket{le="${le}"} ${count}`);
  return readMetrics(["# TYPE x histogram", ...lines, "calls 7", ""].join("\n"));
}

it("the page reads metrics, and what has grown since the last reading", () => {
  const now = reading(1, 0);
  expect(now.get("calls")).toBe(7);
  expect(growth(new Map([["calls", 5]]), now, "calls")).toBe(2);
  // CONFIG RESETSTAT, or a start.
  expect(growth(new Map([["calls", 9]]), now, "calls")).toBe(7);
});

it.each([
  ["half of ten in the first range", reading(10, 0), 0.5, 0.05],
  ["all of ten in both", reading(5, 5), 1, 1],
  ["more than the last range can say", reading(0, 0, 3), 0.5, 1],
  ["nothing", reading(0, 0), 0.5, null],
])("the page knows how long things take: %s", (_what, now, part, seconds) => {
  expect(quantile(reading(0, 0), now, { name: "x", part })).toBe(seconds);
});
