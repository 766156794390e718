/**
 * maxmemory is each node's own, and all hold the same keys: the lowest counts. A member that comes near to its limit tells the
 * leader what it is.
 */
import type { NodeId } from "@ferrite/raft";

const TELL_INTERVAL_MS = 500;
/** What a leader was told holds for so long. */
const HEARD_MS = 2000;
/** Of its limit, from where on a member tells it. */
const NEAR = 0.9;

export class MemoryLimits {
  /** Bytes; 0: this node has no limit. */
  own: number;
  readonly #told: Map<NodeId, { readonly bytes: number; readonly untilMs: number }> = new Map();
  #nextTellMs = 0;

  constructor(own: number) {
    this.own = own;
  }

  /** Infinity: there is none. */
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

  /** Whether the leader is to be told now. */
  isDue(usedBytes: number, nowMs: number): boolean {
    if (this.own === 0 || usedBytes < this.own * NEAR || nowMs < this.#nextTellMs) return false;
    this.#nextTellMs = nowMs + TELL_INTERVAL_MS;
    return true;
  }
}
