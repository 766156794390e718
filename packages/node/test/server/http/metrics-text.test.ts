import { Registry } from "prom-client";
import { expect, it } from "vitest";
import { HTTP_LIMITS } from "../../../src/server/http/limits.ts";
import { metricsText } from "../../../src/server/http/metrics-text.ts";
import { DurationCounts } from "../../../src/platform/os/duration-counts.ts";
import {
  DurationHistogram,
  counterBy,
  gauge,
  registerMetrics,
} from "../../../src/diagnostics/metrics/metric.ts";
import { registerProcessMetrics } from "../../../src/diagnostics/metrics/process-metrics.ts";

const NAMES = ["raft_commit", "raft_applied", "keys", "disk_free", "disk_used"];

/** Returns the event loop tick in which each metric is read, if a read takes `readMs` and other work takes `turnMs` per tick. */
async function turnsOf(readMs: number, turnMs: number): Promise<readonly number[]> {
  const registry = new Registry();
  let nowMs = 0;
  let turn = 0;
  const read = (): number => {
    nowMs += readMs;
    return turn;
  };
  registerMetrics(
    registry,
    NAMES.map((name) => gauge(`ferrite_${name}`, "A.", read)),
  );
  const soon = (run: () => void): void => {
    turn++;
    nowMs += turnMs;
    run();
  };
  const text = await metricsText(registry, { nowMs: () => nowMs, soon });
  return text.match(/\d+$/gm)!.map(Number);
}

it("the metrics text equals the text that the prom-client registry produces", async () => {
  const registry = new Registry();
  registry.registerMetric(gauge("a", "One\nand another.", () => 1));
  registry.registerMetric(counterBy("x", "b", "B.", () => [['"', 2]]));
  registry.registerMetric(
    new DurationHistogram({ name: "c", help: "C." }, () => new DurationCounts()),
  );
  expect(await metricsText(registry)).toBe(await registry.metrics());
});

it("the metrics text has the current value of a metric that is set by another metric's collector", async () => {
  const registry = new Registry();
  registerProcessMetrics(registry, { version: "1" });
  const text = await metricsText(registry);
  const lines = text.match(/^ferrite_process_cpu_.*$/gm)!;
  const [user, system, all] = lines.map((line) => Number(line.split(" ")[1]));
  expect(all).toBeGreaterThan(0);
  expect(user + system).toBeCloseTo(all, 7);
});

it("metrics collection yields to the event loop once its time slice is used up, but only between subsystems (name prefixes)", async () => {
  expect(await turnsOf(HTTP_LIMITS.scrapeSliceMs / 10, 0)).toEqual([0, 0, 0, 0, 0]);
  expect(await turnsOf(HTTP_LIMITS.scrapeSliceMs, 0)).toEqual([0, 0, 1, 2, 2]);
});

it("metrics collection stops yielding to the event loop if other work makes the ticks long", async () => {
  const { scrapeSliceMs, scrapeYieldingMsMax } = HTTP_LIMITS;
  expect(await turnsOf(scrapeSliceMs, scrapeYieldingMsMax)).toEqual([0, 0, 1, 1, 1]);
});
