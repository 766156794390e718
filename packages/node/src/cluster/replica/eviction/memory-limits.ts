/**
 * Each node has its own `maxmemory` but all hold the same keys, so the lowest limit applies. A member that nears its limit reports it to
 * the leader.
 */
import type { NodeId } from "@ferrite/raft";

const TELL_INTERVAL_MS = 500;
/** How long a reported limit stays valid. */
const HEARD_MS = 2000;
/** A member reports its limit once it uses this share of it. */
const NEAR = 0.9;

export class MemoryLimits {
  /** Bytes; 0: this node has no limit. */
  own: number;
  readonly #told: Map<NodeId, { readonly bytes: number; readonly untilMs: number }> = new Map();
  #nextTellMs = 0;

  constructor(own: number) {
    this.own = own;
  }

  /** Infinity if no member has a limit. */
  lowest(nowMs: number): number {
    let lowest = this.own === 0 ? Infinity : this.own;
    for (const [id, { bytes, untilMs }] of this.#told) {
      if (nowMs > untilMs) this.#told.delete(id);
      else lowest = Math.min(lowest, bytes);
    }
    return lowest;
  }

  heard(from: NodeId, bytes: number, nowMs: number): void {
    this.#told.set(from, { bytes, untilMs: nowMs + HEARD_MS });
  }

  /** Whether to report the limit now. */
  isDue(usedBytes: number, nowMs: number): boolean {
    if (this.own === 0 || usedBytes < this.own * NEAR || nowMs < this.#nextTellMs) return false;
    this.#nextTellMs = nowMs + TELL_INTERVAL_MS;
    return true;
  }
}
