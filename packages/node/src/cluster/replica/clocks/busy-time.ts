/**
 * The time that this node and its peers spend in slow commands, with their event loops blocked. Timeouts that detect failures
 * exclude it, and apply pauses after it. See "Slow commands" in DESIGN.md.
 */
import type { NodeId } from "@ferrite/raft";

/** Shorter turns of the event loop are ordinary work. */
export const BUSY_MS_MIN = 20;
/** A peer that sends nothing but busy notices (datagrams from a helper thread) for longer than this counts as hung. */
export const BUSY_MS_MAX = 60_000;
/** Apply pauses after a command that took at least this long. */
export const SLOW_APPLY_MS = 500;
/** The pause spans several busy notices, and is long enough for a read index, a TLS handshake or a health check. */
export const APPLY_PAUSE_MS = 150;

/** Notified of each turn of the event loop that runs commands. */
export interface TurnObserver {
  turnBegins(): void;
  turnEnds(): void;
}

export interface BusyTimePorts {
  monotonicMs(): number;
  defer(run: () => void): void;
  leader(): NodeId | null;
}

export class BusyTime {
  /** This node's own turns are measured only when there is an observer. */
  observer: TurnObserver | null = null;
  readonly #ports: BusyTimePorts;
  /** For each peer, the arrival of its first busy notice since its last message. */
  readonly #busySinceMs = new Map<NodeId, number>();
  #turnSinceMs: number | null = null;
  #totalMs = 0;
  #countedUntilMs = -Infinity;
  #pauseEndMs = -Infinity;
  /** Busy followers can extend the pause until then. */
  #pauseEndMsMax = -Infinity;

  constructor(ports: BusyTimePorts) {
    this.#ports = ports;
  }

  /** The time so far in which some member was busy or apply was paused. Time without a leader does not count. */
  totalMs(): number {
    this.#countTurn();
    return this.#totalMs;
  }

  isRecent(nowMs: number): boolean {
    return nowMs - this.#countedUntilMs < SLOW_APPLY_MS;
  }

  pausesApply(nowMs: number): boolean {
    if (nowMs >= this.#pauseEndMs) return false;
    this.#countTurn();
    this.#count(nowMs - APPLY_PAUSE_MS, nowMs);
    return true;
  }

  /** A command is about to run. Only the first call in a turn of the event loop costs anything. */
  commandBegins(): void {
    if (this.#turnSinceMs !== null || this.observer === null) return;
    this.#turnSinceMs = this.#ports.monotonicMs();
    this.observer.turnBegins();
    this.#ports.defer(this.#endTurn);
  }

  /** The replica has applied entries from `startMs` until `endMs` without yielding. */
  applied(startMs: number, endMs: number): void {
    const tookMs = endMs - startMs;
    if (tookMs < SLOW_APPLY_MS) return;
    this.#pauseEndMs = endMs + APPLY_PAUSE_MS;
    this.#pauseEndMsMax = endMs + tookMs;
  }

  /** A peer reports that it has been busy for `busyMs`. Returns false if it counts as hung. */
  peerBusy(peer: NodeId, busyMs: number): boolean {
    const nowMs = this.#ports.monotonicMs();
    const sinceMs = this.#busySinceMs.get(peer) ?? nowMs;
    this.#busySinceMs.set(peer, sinceMs);
    if (nowMs - sinceMs > BUSY_MS_MAX) return false;
    this.#countTurn();
    this.#count(nowMs - Math.min(busyMs, APPLY_PAUSE_MS), nowMs);
    // A read index needs the leader and a quorum at the same time, so the members pause together.
    const isAwaited = peer === this.#ports.leader() || nowMs < this.#pauseEndMsMax;
    if (isAwaited && busyMs >= SLOW_APPLY_MS) this.#pauseEndMs = nowMs + APPLY_PAUSE_MS;
    return true;
  }

  /** A message has arrived on the peer's link. */
  peerHeard(peer: NodeId): void {
    if (this.#busySinceMs.size > 0) this.#busySinceMs.delete(peer);
  }

  readonly #endTurn = (): void => {
    this.#countTurn();
    this.#turnSinceMs = null;
    this.observer?.turnEnds();
  };

  #countTurn(): void {
    if (this.#turnSinceMs === null) return;
    const nowMs = this.#ports.monotonicMs();
    if (nowMs - this.#turnSinceMs >= BUSY_MS_MIN) this.#count(this.#turnSinceMs, nowMs);
  }

  /** Overlapping intervals count once. */
  #count(fromMs: number, toMs: number): void {
    if (toMs <= this.#countedUntilMs || this.#ports.leader() === null) return;
    this.#totalMs += toMs - Math.max(fromMs, this.#countedUntilMs);
    this.#countedUntilMs = toMs;
  }
}
