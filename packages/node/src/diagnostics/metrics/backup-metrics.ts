/** When a backup of this node last reached its destination. */
import type { Registry } from "prom-client";
import { followGauge } from "./running-counter.ts";

export interface BackupMetricsSource {
  lastStoredMs(): number;
}

export function registerBackupMetrics(registry: Registry, source: BackupMetricsSource): void {
  const name = "ferrite_backup_last_success_timestamp_seconds";
  const help =
    "Unix time when a backup read from this node was last stored; 0 if none since it started.";
  followGauge(registry, { name, help }, () => source.lastStoredMs() / 1000);
}
