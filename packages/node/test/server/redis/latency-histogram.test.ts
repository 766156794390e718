import * as fc from "fast-check";
import { expect, it } from "vitest";
import { LatencyHistogram } from "../../../src/server/monitoring/statistics.ts";

function histogram(microseconds: readonly number[]): LatencyHistogram {
  const latency = new LatencyHistogram();
  for (const one of microseconds) latency.add(one / 1000);
  return latency;
}

it("the latency histogram shows the same numbers as redis-server 7.0 for the same durations", () => {
  const latency = histogram([7, 7, 10, 10]);
  expect(latency.shares()).toEqual([
    [8, 0.5],
    [16, 1],
  ]);
  expect([50, 99, 99.9].map((percent) => latency.percentile(percent))).toEqual([
    7.007, 10.047, 10.047,
  ]);
  const ends = histogram([1, 2, 3, 9, 17, 40, 70, 200, 400, 800])
    .shares()
    .map(([end]) => end);
  expect(ends).toEqual([1, 2, 4, 16, 33, 66, 132, 264, 528, 1056]);
});

it("the latency histogram's percentiles are accurate to 1%", async () => {
  const durations = fc.array(fc.integer({ min: 1, max: 999_999 }), { minLength: 1, maxLength: 50 });
  await fc.assert(
    fc.property(durations, fc.integer({ min: 1, max: 100 }), (microseconds, percent) => {
      const sorted = microseconds.toSorted((one, other) => one - other);
      const rank = Math.max(1, Math.floor((percent / 100) * sorted.length + 0.5));
      const exact = sorted[rank - 1];
      const shown = histogram(microseconds).percentile(percent);
      expect(shown).toBeGreaterThanOrEqual(exact);
      expect(shown).toBeLessThanOrEqual(exact * 1.01 + 0.01);
    }),
  );
});

it("the latency histogram caps durations at one second", () => {
  const latency = histogram([5_000_000]);
  expect(latency.percentile(99)).toBeCloseTo(1_000_000, -4);
  expect(latency.shares().at(-1)?.[1]).toBe(1);
});
