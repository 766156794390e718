/** How long clients wait. */
import type { Registry } from "prom-client";
import type { DurationCounts } from "../../platform/os/duration-counts.ts";
import { DurationHistogram } from "./duration-histogram.ts";

export interface LatencyMetricsSource {
  /** Replica.writeDurations */
  readonly writes: DurationCounts;
  /** Statistics.durations */
  readonly commands: DurationCounts;
}

export function registerLatencyMetrics(registry: Registry, source: LatencyMetricsSource): void {
  const writes = {
    name: "ferrite_write_duration_seconds",
    help:
      "Latency of writes through this node, until they are committed and applied. Writes " +
      "committed in one batch all count with the latency of the first.",
  };
  const commands = {
    name: "ferrite_command_duration_seconds",
    help:
      "Execution time of reads and other commands that are not replicated. One call in 64 is " +
      "sampled.",
  };
  registry.registerMetric(new DurationHistogram(writes, () => source.writes));
  registry.registerMetric(new DurationHistogram(commands, () => source.commands));
}
