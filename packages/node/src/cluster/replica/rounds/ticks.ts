/**
 * Decides when a replica needs its next tick, and how long its leader may stay silent. Work that is scheduled by the clock rather than by
 * ticks, such as requests to the leader and snapshots, tolerates the delay of an idle period (ticker.ts).
 */
import { idleHeartbeatInterval } from "@ferrite/raft";
import type { ReplicaLimits } from "../options.ts";
import type { ReplicaParts } from "../components.ts";
import { hasWork } from "../writes/expiry-cycle.ts";

/** The leader counts as silent after this many heartbeat intervals. */
const QUIET_HEARTBEATS = 1.25;

/** The first tick from now, counted from 1, at which there may be something to do. */
export function ticksUntilDue(parts: ReplicaParts, tickMs: number): number {
  if (!isLeaderIdle(parts) || parts.busy.pausesApply(parts.monotonicMs())) return 1;
  if (!parts.followerLease.isIdle || !parts.leaseGrants.isIdle) return 1;
  const { core, machine, blockedWrites, blockedReads } = parts;
  const expires = core.role() === "leader" && hasWork(machine.keyspace);
  const timeoutMs = Math.min(blockedWrites.dueAtMs, blockedReads.dueAtMs) - parts.monotonicMs();
  return Math.min(
    core.ticksUntilDue(),
    expires ? Math.ceil(parts.entries.expiryPauseMs / tickMs) : Infinity,
    Math.max(1, Math.ceil(timeoutMs / tickMs)),
  );
}

/**
 * How long the leader may be silent before the failure detector should probe it. An idle leader sends heartbeats less often, but the normal
 * interval applies while any local request is waiting.
 */
export function leaderQuietMs(parts: ReplicaParts, limits: ReplicaLimits): number {
  const { heartbeatIntervalMs, electionTimeoutMs } = limits;
  const intervalMs = isLeaderIdle(parts)
    ? idleHeartbeatInterval(heartbeatIntervalMs, electionTimeoutMs)
    : heartbeatIntervalMs;
  return QUIET_HEARTBEATS * intervalMs;
}

/** Whether a leader is known and no client request, internal request or disk write is pending. */
function isLeaderIdle(parts: ReplicaParts): boolean {
  return (
    parts.core.leader() !== null &&
    parts.proposals.isIdle &&
    parts.reads.isIdle &&
    parts.copies.isIdle &&
    parts.blockedWrites.isIdle &&
    parts.disk.isIdle &&
    parts.leadership.isIdle &&
    parts.access.isIdle &&
    parts.members.isIdle &&
    (parts.core.role() !== "leader" || parts.eviction.isIdle) &&
    !parts.service.isDiskFull
  );
}
