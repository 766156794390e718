/**
 * Does the work of a tick, and decides when the next one is needed. Work that is scheduled by the clock rather than by
 * ticks, such as requests to the leader and snapshots, tolerates the delay of an idle period (ticker.ts).
 */
import { idleHeartbeatInterval } from "@ferrite/raft";
import { hasWork } from "../writes/expiry-cycle.ts";
import type { ReplicaComponents } from "../components.ts";
import { ReplicaPart } from "../context/context.ts";

/** The leader counts as silent after this many heartbeat intervals. */
const QUIET_HEARTBEATS = 1.25;

export class Ticks extends ReplicaPart<ReplicaComponents> {
  /** The time spent in slow commands by which the timeouts of writes and reads have been postponed so far. */
  #postponedMs = 0;

  run(count: number): void {
    const replica = this.replica;
    const nowMs = replica.ports.clock.checkedMs();
    replica.service.tick(nowMs);
    replica.majorityClock.tick();
    replica.stepDowns.watch(nowMs);
    this.#count(count);
    replica.core.pushOverdueCommit();
    this.#postponeTimeouts(nowMs);
    replica.proposals.tick(nowMs, replica.service.writeRefusal());
    replica.reads.tick(nowMs);
    replica.followerLease.tick(nowMs);
    replica.leaseGrants.tick(nowMs);
    replica.access.tick();
    replica.members.tick();
    replica.checks.tick();
    replica.ports.safeMode?.tick();
    replica.snapshots.tick();
    replica.tiering?.tick(nowMs);
    replica.stored.tick();
    replica.retention.releaseIdleCache(replica.machine.appliedIndex, nowMs);
    replica.retention.trimDisk();
    replica.copies.check();
    replica.blockedWrites.tick();
    replica.blockedReads.tick();
    replica.eviction.notify();
    replica.leadership.tick();
    if (replica.service.isDiskFull) replica.stepDowns.leaveFull(nowMs);
    else if (replica.core.role() === "leader") this.#lead(nowMs);
    replica.plan();
  }

  /** Advances time by idle ticks. Nothing was due in them, so only the core needs to count them. */
  idled(count: number): void {
    if (!this.replica.service.isStopped) this.#count(count);
  }

  #postponeTimeouts(nowMs: number): void {
    const replica = this.replica;
    const totalMs = replica.busy.totalMs();
    if (totalMs === this.#postponedMs) return;
    replica.proposals.postpone(totalMs - this.#postponedMs, nowMs);
    replica.reads.postpone(totalMs - this.#postponedMs, nowMs);
    this.#postponedMs = totalMs;
  }

  #count(ticks: number): void {
    const replica = this.replica;
    if (!replica.stepDowns.mayTick()) return;
    for (let tick = 0; tick < ticks; tick++) {
      replica.leases.ticks();
      replica.core.tick();
    }
  }

  /** Appends the entries that a leader makes on its own initiative. */
  #lead(nowMs: number): void {
    this.replica.entries.tick(nowMs);
    this.replica.members.lead();
    this.replica.blockedWrites.dropAbsentNodes();
  }

  /** The first tick from now, counted from 1, at which there may be something to do. */
  untilDue(): number {
    const replica = this.replica;
    if (!this.#isLeaderIdle() || replica.busy.pausesApply(replica.monotonicMs())) return 1;
    if (!replica.followerLease.isIdle || !replica.leaseGrants.isIdle) return 1;
    const { core, machine, blockedWrites, blockedReads, limits } = replica;
    const expires = core.role() === "leader" && hasWork(machine.keyspace);
    const timeoutMs = Math.min(blockedWrites.dueAtMs, blockedReads.dueAtMs) - replica.monotonicMs();
    return Math.min(
      core.ticksUntilDue(),
      expires ? Math.ceil(replica.entries.expiryPauseMs / limits.tickMs) : Infinity,
      Math.max(1, Math.ceil(timeoutMs / limits.tickMs)),
    );
  }

  /**
   * How long the leader may be silent before the failure detector should probe it. An idle leader sends heartbeats less often, but the normal
   * interval applies while any local request is waiting.
   */
  leaderQuietMs(): number {
    const { heartbeatIntervalMs, electionTimeoutMs } = this.replica.limits;
    const intervalMs = this.#isLeaderIdle()
      ? idleHeartbeatInterval(heartbeatIntervalMs, electionTimeoutMs)
      : heartbeatIntervalMs;
    return QUIET_HEARTBEATS * intervalMs;
  }

  /** Whether a leader is known and no client request, internal request or disk write is pending. */
  #isLeaderIdle(): boolean {
    const replica = this.replica;
    return (
      replica.core.leader() !== null &&
      replica.proposals.isIdle &&
      replica.reads.isIdle &&
      replica.copies.isIdle &&
      replica.blockedWrites.isIdle &&
      replica.diskWatch.isIdle &&
      replica.leadership.isIdle &&
      replica.access.isIdle &&
      replica.members.isIdle &&
      (replica.core.role() !== "leader" || replica.eviction.isIdle) &&
      !replica.service.isDiskFull
    );
  }
}
