/** Tracks whether this node can serve writes and reads, and supplies the error replies when it cannot. */
import type { Shortage } from "@ferrite/storage";
import { LOADING } from "../../../engine/commands/error-texts.ts";
import type { ReplicaLimits } from "../options.ts";

/**
 * The most time that one tick can add to the wait for a leader. After a process pause (SIGSTOP, a frozen VM), the leader's messages have
 * arrived but are still unread, so the pause must not count as silence.
 */
const TICK_MS_MAX = 100;

const SHORTAGE_REFUSALS: Readonly<Record<Shortage, string>> = {
  room: "NOSPACE the disk of this node is full; the write was not applied. Free space in its data directory",
  openFiles:
    "NOSPACE this node has no open file left for its log; the write was not applied. Allow it more open files (ulimit -n)",
};

type ServiceLimits = Pick<ReplicaLimits, "timeoutMs" | "maxStalenessMs" | "serveStaleData">;
type Node = { monotonicMs(): number; leads(): boolean };

export class ServiceState {
  readonly #limits: ServiceLimits;
  readonly #node: Node;
  #leaderHeardAtMs: number;
  /** How long this node has been running since it last heard a leader. */
  #waitedMs = 0;
  #lastTickMs: number;
  /** The node is stopping and accepts no more requests. */
  isStopped = false;
  /** The resource (disk space or file descriptors) that the log lacks for its next segment, or null. */
  shortage: Shortage | null = null;
  /** False until the state is known to be at least as new as any that this node served before its restart. */
  isCaughtUp = false;
  /** The keys were dropped to free memory for a received snapshot that is still loading. */
  lacksKeys = false;

  constructor(limits: ServiceLimits, node: Node) {
    this.#limits = limits;
    this.#node = node;
    this.#leaderHeardAtMs = node.monotonicMs();
    this.#lastTickMs = this.#leaderHeardAtMs;
  }

  get isDiskFull(): boolean {
    return this.shortage !== null;
  }

  get isLoading(): boolean {
    return !this.isCaughtUp || this.lacksKeys;
  }

  tick(nowMs: number): void {
    this.#waitedMs += Math.min(nowMs - this.#lastTickMs, TICK_MS_MAX);
    this.#lastTickMs = nowMs;
    // A leader hears no other leader, so its wait starts only when it steps down.
    if (this.#node.leads()) this.leaderHeard();
  }

  leaderHeard(): void {
    this.#leaderHeardAtMs = this.#node.monotonicMs();
    this.#waitedMs = 0;
  }

  /** Ms since a leader was last heard; 0 on the leader. */
  leaderSilenceMs(): number {
    return this.#node.leads() ? 0 : this.#node.monotonicMs() - this.#leaderHeardAtMs;
  }

  /** The error reply that a write would get now, or null. */
  writeRefusal(): string | null {
    if (this.isStopped) return "CLUSTERDOWN this node is stopping; the write was not applied";
    if (this.shortage !== null) return SHORTAGE_REFUSALS[this.shortage];
    if (!this.#node.leads() && this.#waitedMs > this.#limits.timeoutMs) {
      return `CLUSTERDOWN no leader for ${this.#limits.timeoutMs} ms; the write was not applied`;
    }
    return null;
  }

  /** The error reply that a session read would get now, or null. */
  readRefusal(): string | null {
    if (this.isLoading) return LOADING;
    const { serveStaleData, maxStalenessMs } = this.#limits;
    if (serveStaleData || this.leaderSilenceMs() <= maxStalenessMs) return null;
    return "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.";
  }
}
