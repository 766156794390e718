import { Registry } from "prom-client";
import { expect, it } from "vitest";
import { registerEventLoopMetrics } from "../../../src/diagnostics/metrics/event-loop-metrics.ts";
import { registerProcessMetrics } from "../../../src/diagnostics/metrics/process-metrics.ts";

const BLOCKED_MS = 80;
/**
 * The least lag that must be reported. It is below BLOCKED_MS because the next sample may fall due while the loop is already
 * blocked.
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

it("reports the event loop lag since the last scrape", async () => {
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
  // The maximum resets with each scrape. This polls because a busy machine may stall the loop too, though not before every scrape.
  await expect
    .poll(async () => (await lags(registry)).get("ferrite_nodejs_eventloop_lag_max_seconds"))
    .toBeLessThan(maxS);
});

it("replaces the prom-client metrics of the same names", async () => {
  const registry = new Registry();
  registerProcessMetrics(registry, { version: "1" });
  const names = [...(await lags(registry)).keys()];
  expect(names.filter((name) => name.includes("eventloop_lag"))).toHaveLength(8);
});
