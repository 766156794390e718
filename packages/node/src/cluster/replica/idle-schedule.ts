/**
 * When a replica is to be told next that time has passed, and how much its leader has to say meanwhile. What goes by the clock and
 * not by ticks (questions to the leader, snapshots) bears to be late by a rest (ticker.ts).
 */
import { restingHeartbeatInterval } from "@ferrite/raft";
import type { ReplicaLimits } from "./options.ts";
import type { ReplicaParts } from "./replica-parts.ts";
import { hasWork } from "./writes/expiry-cycle.ts";

/** A heartbeat may be late by this part of the interval. */
const QUIET_HEARTBEATS = 1.25;

/** The first tick from now, counted from 1, at which there may be something to do. */
export function ticksUntilDue(parts: ReplicaParts, tickMs: number): number {
  if (!isAtRest(parts) || parts.busy.pausesApply(parts.monotonicMs())) return 1;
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
 * Silence of the leader beyond which somebody should look whether it is still there (probes/). It speaks less often at rest, but
 * while somebody here waits for it every heartbeat counts.
 */
export function leaderQuietMs(parts: ReplicaParts, limits: ReplicaLimits): number {
  const { heartbeatIntervalMs, electionTimeoutMs } = limits;
  const intervalMs = isAtRest(parts)
    ? restingHeartbeatInterval(heartbeatIntervalMs, electionTimeoutMs)
    : heartbeatIntervalMs;
  return QUIET_HEARTBEATS * intervalMs;
}

/** There is a leader, and nobody waits: no client, no other part of this node, and not this node for its disk. */
function isAtRest(parts: ReplicaParts): boolean {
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
