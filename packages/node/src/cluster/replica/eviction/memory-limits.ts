/** The memory limit that eviction keeps to: the lowest `maxmemory` of the members, less the share of the search indexes. */
import type { NodeId } from "@ferrite/raft";

/**
 * The bytes of search indexes per byte of data. An index frees the memory of an evicted key a moment after the eviction, so the
 * measured ratio is too high until then, and following it would evict ever more keys. The ratio therefore falls at once, but rises only
 * after it has been exceeded for `RISE_DELAY_MS`.
 */
const RISE_DELAY_MS = 1000;

export class IndexRatio {
  #ratio = 0;
  #confirmedAtMs = -Infinity;

  update(indexBytes: number, dataBytes: number, nowMs: number): number {
    const measured = dataBytes === 0 ? 0 : indexBytes / dataBytes;
    if (measured <= this.#ratio || nowMs - this.#confirmedAtMs >= RISE_DELAY_MS) {
      this.#ratio = measured;
      this.#confirmedAtMs = nowMs;
    }
    return this.#ratio;
  }
}

const REPORT_INTERVAL_MS = 500;
/** How long a reported limit stays valid. */
const REPORT_VALID_MS = 2000;
/** A member reports its limit once it uses this share of it. */
const NEAR = 0.9;

/**
 * Each node has its own `maxmemory` but all hold the same keys, so the lowest limit applies. A member that nears its limit reports it to
 * the leader.
 */
export class MemoryLimits {
  /** Bytes; 0: this node has no limit. */
  own: number;
  readonly #reported: Map<NodeId, { readonly bytes: number; readonly untilMs: number }> = new Map();
  #nextReportMs = 0;

  constructor(own: number) {
    this.own = own;
  }

  /** Infinity if no member has a limit. */
  lowest(nowMs: number): number {
    let lowest = this.own === 0 ? Infinity : this.own;
    for (const [id, { bytes, untilMs }] of this.#reported) {
      if (nowMs > untilMs) this.#reported.delete(id);
      else lowest = Math.min(lowest, bytes);
    }
    return lowest;
  }

  heard(from: NodeId, bytes: number, nowMs: number): void {
    this.#reported.set(from, { bytes, untilMs: nowMs + REPORT_VALID_MS });
  }

  /** Whether to report the limit now. */
  isDue(usedBytes: number, nowMs: number): boolean {
    if (this.own === 0 || usedBytes < this.own * NEAR || nowMs < this.#nextReportMs) return false;
    this.#nextReportMs = nowMs + REPORT_INTERVAL_MS;
    return true;
  }
}
