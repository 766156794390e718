/** The memory limit that eviction keeps to: the lowest `maxmemory` of the members, less the share of the search indexes. */
import type { NodeId } from "@ferrite/raft";
import type { EvictionWord } from "../transport.ts";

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

type Report = Extract<EvictionWord, { readonly kind: "memoryLimit" | "memoryCapacity" }>;

/**
 * The nodes may enforce different limits but all hold the same keys, so the lowest limit applies. A member that nears its limit reports it to
 * the leader. Once the cluster has a `maxmemory`, only a member with too little memory for it reports, and other reports do not count.
 * So a report that was sent before a rise of `maxmemory` cannot cause evictions after it.
 */
export class MemoryLimits {
  /** Bytes; 0: this node has no limit. */
  own: number;
  /** While this returns false, no key is evicted and no value is moved because of `own`. */
  ownApplies: () => boolean = () => true;
  readonly #clusterBytes: () => number | undefined;
  readonly #reported: Map<NodeId, Report & { readonly untilMs: number }> = new Map();
  #nextReportMs = 0;

  constructor(own: number, clusterBytes: () => number | undefined) {
    this.own = own;
    this.#clusterBytes = clusterBytes;
  }

  /** Infinity if no member has a limit. */
  lowest(nowMs: number): number {
    let lowest = this.own === 0 || !this.ownApplies() ? Infinity : this.own;
    for (const [id, { kind, bytes, untilMs }] of this.#reported) {
      if (nowMs > untilMs || kind !== this.#kind()) this.#reported.delete(id);
      else lowest = Math.min(lowest, bytes);
    }
    return lowest;
  }

  heard(from: NodeId, report: Report, nowMs: number): void {
    this.#reported.set(from, { ...report, untilMs: nowMs + REPORT_VALID_MS });
  }

  /** The report to send now, or null. */
  dueReport(usedBytes: number, nowMs: number): Report | null {
    if (this.own === 0 || usedBytes < this.own * NEAR || nowMs < this.#nextReportMs) return null;
    if (this.own === this.#clusterBytes() || !this.ownApplies()) return null;
    this.#nextReportMs = nowMs + REPORT_INTERVAL_MS;
    return { kind: this.#kind(), bytes: this.own };
  }

  #kind(): Report["kind"] {
    return this.#clusterBytes() === undefined ? "memoryLimit" : "memoryCapacity";
  }
}
