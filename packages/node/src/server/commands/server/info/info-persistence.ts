/**
 * INFO persistence. The Raft log is reported as the AOF and the snapshot as the RDB file. Fork fields are 0. The AOF
 * status is always "ok", because a write that is not durable is never acknowledged.
 */
import type { ServerView } from "../../server-view.ts";
import { lastSaveSeconds } from "../save-commands.ts";
import type { InfoLine } from "./printed-section.ts";

/** Whether commands on keys currently get a LOADING error. */
export function isLoading(server: ServerView): boolean {
  const refusal = server.readinessRefusal();
  return server.replica.isCatchingUp() || refusal?.startsWith("LOADING ") === true;
}

export function persistenceLines(server: ServerView): readonly InfoLine[] {
  const { replica, atRest } = server;
  const status = atRest.status();
  const saves = replica.saves.facts();
  return [
    // Clients wait while this is 1.
    ["loading", isLoading(server) ? 1 : 0],
    ["async_loading", 0],
    ["current_cow_peak", 0],
    ["current_cow_size", 0],
    ["current_cow_size_age", 0],
    ["current_fork_perc", "0.00"],
    ["current_save_keys_processed", 0],
    ["current_save_keys_total", 0],
    ["rdb_changes_since_last_save", Math.max(0, replica.appliedIndex() - replica.snapshotIndex())],
    ["rdb_bgsave_in_progress", replica.snapshotInProgress() ? 1 : 0],
    ["rdb_last_save_time", lastSaveSeconds(server)],
    ["rdb_last_bgsave_status", saves.hasFailed ? "err" : "ok"],
    ["rdb_last_bgsave_time_sec", secondsOrNone(saves.lastTookMs)],
    ["rdb_current_bgsave_time_sec", secondsOrNone(saves.takesMs)],
    ["rdb_saves", saves.written],
    ["rdb_last_cow_size", 0],
    ["rdb_last_load_keys_expired", 0],
    ["rdb_last_load_keys_loaded", 0],
    ["aof_enabled", 1],
    ["aof_rewrite_in_progress", 0],
    ["aof_rewrite_scheduled", 0],
    ["aof_last_rewrite_time_sec", -1],
    ["aof_current_rewrite_time_sec", -1],
    ["aof_last_bgrewrite_status", "ok"],
    ["aof_rewrites", 0],
    ["aof_rewrites_consecutive_failures", 0],
    ["aof_last_write_status", "ok"],
    ["aof_last_cow_size", 0],
    ["module_fork_in_progress", 0],
    ["module_fork_last_cow_size", 0],
    ["aof_current_size", replica.logBytes()],
    ["aof_base_size", 0],
    ["aof_pending_rewrite", 0],
    ["aof_buffer_length", 0],
    ["aof_pending_bio_fsync", 0],
    ["aof_delayed_fsync", replica.disk().stalls],
    ["at_rest_encryption", Number(status.enabled)],
    ["at_rest_rewriting", Number(status.isRewriting)],
    ["at_rest_plain_bytes", status.plain.bytes],
    ["at_rest_outdated_bytes", status.outdated.bytes],
  ];
}

/** -1 means no value, as in Redis. */
function secondsOrNone(milliseconds: number | null): number {
  return milliseconds === null ? -1 : Math.floor(milliseconds / 1000);
}
