/** Metrics of the process and its version. */
import { collectDefaultMetrics, Registry, type Metric } from "prom-client";
import { lostLogLines } from "../../platform/logging/line-output.ts";
import { registerEventLoopMetrics } from "./event-loop-metrics.ts";
import { counter, registerMetrics, gaugeBy } from "./metric.ts";

/** prom-client's event loop monitor cannot be disabled, so it samples once a day. event-loop-metrics.ts replaces it. */
const NEVER_MS = 86_400_000;

/**
 * Shared by all nodes of a process, because the GC and event loop observers cannot be stopped and would leak with each
 * node.
 */
let processRegistry: Registry | null = null;

export function registerProcessMetrics(
  registry: Registry,
  build: { readonly version: string },
): void {
  registerMetrics(registry, processMetrics());
  const help = "Always 1. The label gives the running version.";
  registry.registerMetric(
    gaugeBy("version", "ferrite_build_info", help, () => [[build.version, 1]]),
  );
}

function processMetrics(): readonly Metric[] {
  if (processRegistry === null) {
    processRegistry = new Registry();
    collectDefaultMetrics({
      register: processRegistry,
      prefix: "ferrite_",
      eventLoopMonitoringPrecision: NEVER_MS,
    });
    registerEventLoopMetrics(processRegistry);
    const help = "Log lines dropped because the disk was full or the output was not being read.";
    processRegistry.registerMetric(counter("ferrite_log_lost_lines_total", help, lostLogLines));
  }
  // The declared type is a description, but the array holds the metrics themselves.
  return processRegistry.getMetricsAsArray() as unknown as readonly Metric[];
}
