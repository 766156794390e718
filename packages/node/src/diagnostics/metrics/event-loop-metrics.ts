/**
 * How late the event loop comes to what is due. Node.js has a monitor for that, which wakes the process a hundred times a
 * second: that alone is more than all else an idle node does. So a timer of ours looks as often only while the loop is busy,
 * and seldom while it sleeps; a delay that begins then holds up the next look, and is found by it.
 */
import { createHistogram, performance, type RecordableHistogram } from "node:perf_hooks";
import { setImmediate } from "node:timers/promises";
import { Gauge, type Registry } from "prom-client";
import { msToSharedWake } from "../../platform/os/shared-wakes.ts";
import { gauge } from "./metric.ts";

const BUSY_LOOK_MS = 10;
const IDLE_LOOK_MS = 500;
/** A loop that was at work for this part of the time since the last look is busy. */
const BUSY_UTILIZATION_MIN = 0.1;

/** prom-client has metrics of these names, which are made with that monitor. */
const LAG = "ferrite_nodejs_eventloop_lag";

/** What is told of the delays since the last scrape, in seconds. */
const STATISTICS = [
  { name: "min", help: "The minimum recorded event loop delay." },
  { name: "max", help: "The maximum recorded event loop delay." },
  { name: "mean", help: "The mean of the recorded event loop delays." },
  { name: "stddev", help: "The standard deviation of the recorded event loop delays." },
  { name: "p50", help: "The 50th percentile of the recorded event loop delays." },
  { name: "p90", help: "The 90th percentile of the recorded event loop delays." },
  { name: "p99", help: "The 99th percentile of the recorded event loop delays." },
] as const;

type Delays = Readonly<Record<(typeof STATISTICS)[number]["name"], number>>;

/** Begins to look, for as long as the process lives. */
export function registerEventLoopMetrics(registry: Registry): void {
  const histogram = createHistogram();
  watch(histogram);
  let delays = delaysIn(histogram);
  registry.removeSingleMetric(`${LAG}_seconds`);
  const lag = new Gauge({
    name: `${LAG}_seconds`,
    help: "Lag of event loop in seconds.",
    registers: [],
    async collect() {
      // The first of them in the registry: the others follow what it finds.
      delays = delaysIn(histogram);
      histogram.reset();
      const askedAtMs = performance.now();
      await setImmediate();
      this.set((performance.now() - askedAtMs) / 1000);
    },
  });
  registry.registerMetric(lag);
  for (const { name, help } of STATISTICS) {
    registry.removeSingleMetric(`${LAG}_${name}_seconds`);
    registry.registerMetric(gauge(`${LAG}_${name}_seconds`, help, () => delays[name]));
  }
}

function delaysIn(histogram: RecordableHistogram): Delays {
  if (histogram.count === 0) return { min: 0, max: 0, mean: 0, stddev: 0, p50: 0, p90: 0, p99: 0 };
  const { min, max, mean, stddev } = histogram;
  const [p50, p90, p99] = [50, 90, 99].map((percent) => histogram.percentile(percent) / 1e9);
  return { min: min / 1e9, max: max / 1e9, mean: mean / 1e9, stddev: stddev / 1e9, p50, p90, p99 };
}

function watch(histogram: RecordableHistogram): void {
  let lookMs = BUSY_LOOK_MS;
  let dueAtMs = 0;
  let before = performance.eventLoopUtilization();
  const plan = (): void => {
    const nowMs = performance.now();
    const delayMs = lookMs === IDLE_LOOK_MS ? msToSharedWake(lookMs, nowMs) : lookMs;
    dueAtMs = nowMs + delayMs;
    setTimeout(look, delayMs).unref();
  };
  const look = (): void => {
    // Nanoseconds, from 1. A timer may come a little early.
    histogram.record(Math.max(1, Math.round((performance.now() - dueAtMs) * 1e6)));
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before);
    before = now;
    lookMs = utilization >= BUSY_UTILIZATION_MIN ? BUSY_LOOK_MS : IDLE_LOOK_MS;
    plan();
  };
  plan();
}
