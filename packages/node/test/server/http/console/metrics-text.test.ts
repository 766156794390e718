import { expect, it } from "vitest";
import {
  growth,
  quantile,
  readMetrics,
} from "../../../../src/server/http/console/page/metrics-text.ts";

/**
 * Returns a parsed metrics sample whose histogram has buckets up to 0.1 s, 1 s and +Inf. The arguments count the values in each
 * bucket.
 */
function reading(within: number, later: number, never = 0): ReadonlyMap<string, number> {
  const counts = [
    ["0.1", within],
    ["1", within + later],
    ["+Inf", within + later + never],
  ];
  const lines = counts.map(([le, count]) => `x_bucket{le="${le}"} ${count}`);
  return readMetrics(["# TYPE x histogram", ...lines, "calls 7", ""].join("\n"));
}

it("parses metrics, and computes their increase since the last reading", () => {
  const now = reading(1, 0);
  expect(now.get("calls")).toBe(7);
  expect(growth(new Map([["calls", 5]]), now, "calls")).toBe(2);
  // A counter that has decreased was reset by CONFIG RESETSTAT or a restart, so its whole value counts as the increase.
  expect(growth(new Map([["calls", 9]]), now, "calls")).toBe(7);
});

it.each([
  ["the median of ten values in the first bucket", reading(10, 0), 0.5, 0.05],
  ["the maximum of ten values in two buckets", reading(5, 5), 1, 1],
  ["values beyond the last finite bucket", reading(0, 0, 3), 0.5, 1],
  ["no values", reading(0, 0), 0.5, null],
])("computes a quantile from a histogram: %s", (_what, now, part, seconds) => {
  expect(quantile(reading(0, 0), now, { name: "x", part })).toBe(seconds);
});
