/** What the process takes of the machine, and which build it is. */
import { collectDefaultMetrics, Gauge, Registry, type Metric } from "prom-client";
import { lostLogLines } from "../../platform/logging/line-output.ts";
import { registerEventLoopMetrics } from "./event-loop-metrics.ts";
import { counter, registerMetrics } from "./metric.ts";

/** A day: the monitor that prom-client begins can not be left out, and is not asked (event-loop-metrics.ts). */
const NEVER_MS = 86_400_000;

/**
 * Shared by all nodes of a process, and made once: what watches the garbage collector and the event loop can not be ended
 * again, and would stay behind each node that was stopped.
 */
let processRegistry: Registry | null = null;

export function registerProcessMetrics(
  registry: Registry,
  build: { readonly version: string },
): void {
  registerMetrics(registry, processMetrics());
  new Gauge({
    name: "ferrite_build_info",
    help: "Always 1. The label gives the running version.",
    labelNames: ["version"],
    registers: [registry],
  }).set({ version: build.version }, 1);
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
  // The types promise descriptions; these are the metrics themselves.
  return processRegistry.getMetricsAsArray() as unknown as readonly Metric[];
}
