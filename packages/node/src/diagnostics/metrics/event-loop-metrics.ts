/**
 * Measures event loop delay. The monitor of Node.js wakes the process a hundred times a second, which costs more than
 * everything else on an idle node. So this timer samples at that rate only while the loop is busy, and rarely
 * otherwise. A long stall while idle still delays the next sample and is detected.
 */
import { createHistogram, performance, type RecordableHistogram } from "node:perf_hooks";
import { setImmediate } from "node:timers/promises";
import { Gauge, type Registry } from "prom-client";
import { msToSharedWake } from "../../platform/os/shared-wakes.ts";
import { gauge } from "./metric.ts";

const BUSY_SAMPLE_MS = 10;
const IDLE_SAMPLE_MS = 500;
/** The loop counts as busy at this utilization since the last sample. */
const BUSY_UTILIZATION_MIN = 0.1;

/** These metrics replace those of prom-client, which use the Node.js monitor. */
const LAG = "ferrite_nodejs_eventloop_lag";

/** Statistics of the delays since the last scrape, in seconds. */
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

/** Starts sampling for the lifetime of the process. */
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
      // This gauge is collected first, so it computes the statistics for the others.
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
  let lookMs = BUSY_SAMPLE_MS;
  let dueAtMs = 0;
  let before = performance.eventLoopUtilization();
  const plan = (): void => {
    const nowMs = performance.now();
    const delayMs = lookMs === IDLE_SAMPLE_MS ? msToSharedWake(lookMs, nowMs) : lookMs;
    dueAtMs = nowMs + delayMs;
    setTimeout(look, delayMs).unref();
  };
  const look = (): void => {
    // The histogram takes nanoseconds of at least 1, and a timer may fire slightly early.
    histogram.record(Math.max(1, Math.round((performance.now() - dueAtMs) * 1e6)));
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before);
    before = now;
    lookMs = utilization >= BUSY_UTILIZATION_MIN ? BUSY_SAMPLE_MS : IDLE_SAMPLE_MS;
    plan();
  };
  plan();
}
