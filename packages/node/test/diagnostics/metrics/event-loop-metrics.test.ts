import { Registry } from "prom-client";
import { expect, it } from "vitest";
import { registerEventLoopMetrics } from "../../../src/diagnostics/metrics/event-loop-metrics.ts";
import { registerProcessMetrics } from "../../../src/diagnostics/metrics/process-metrics.ts";

const BLOCKED_MS = 80;
/**
 * The smallest lag that the test accepts. It is below BLOCKED_MS because lag counts only from the moment at which the next sample
 * is due, which may be after the blocking began.
 */
const FOUND_MS_MIN = 40;

async function lags(registry: Registry): Promise<ReadonlyMap<string, number>> {
  const metrics = await registry.getMetricsAsJSON();
  return new Map(metrics.map(({ name, values }) => [name, values[0]?.value ?? 0]));
}

function blockLoop(durationMs: number): void {
  const endsAtMs = performance.now() + durationMs;
  while (performance.now() < endsAtMs);
}

it("the event loop metrics report the maximum lag since the last scrape", async () => {
  const registry = new Registry();
  registerEventLoopMetrics(registry);
  blockLoop(BLOCKED_MS);
  await new Promise((resolve) => setTimeout(resolve, 1));
  const askedAtMs = performance.now();
  const found = await lags(registry);
  const tookS = (performance.now() - askedAtMs) / 1000;
  const maxS = found.get("ferrite_nodejs_eventloop_lag_max_seconds") ?? 0;
  expect(maxS).toBeGreaterThan(FOUND_MS_MIN / 1000);
  const p99S = found.get("ferrite_nodejs_eventloop_lag_p99_seconds") ?? 0;
  expect(p99S / maxS).toBeCloseTo(1, 2);
  expect(found.get("ferrite_nodejs_eventloop_lag_seconds")).toBeLessThanOrEqual(tookS);
  // Each scrape resets the maximum. Poll for a lower value, because a busy machine may stall the event loop again before some
  // scrapes.
  await expect
    .poll(async () => (await lags(registry)).get("ferrite_nodejs_eventloop_lag_max_seconds"))
    .toBeLessThan(maxS);
});

it("the process metrics contain eight event loop lag metrics, with no extra ones from prom-client", async () => {
  const registry = new Registry();
  registerProcessMetrics(registry, { version: "1" });
  const names = [...(await lags(registry)).keys()];
  expect(names.filter((name) => name.includes("eventloop_lag"))).toHaveLength(8);
});
