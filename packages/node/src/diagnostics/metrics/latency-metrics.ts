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
    help: "How long writes through this node waited until a majority had them and they were carried out. Those that were agreed together count as the first of them.",
  };
  const commands = {
    name: "ferrite_command_duration_seconds",
    help: "How long reads and other commands that need no agreement kept this node busy; one call in 64 is measured.",
  };
  registry.registerMetric(new DurationHistogram(writes, () => source.writes));
  registry.registerMetric(new DurationHistogram(commands, () => source.commands));
}
