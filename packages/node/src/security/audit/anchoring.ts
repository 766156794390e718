/**
 * Periodically commits the head of this node's hash chain to the Raft log as an anchor, once the head is durable locally. An attacker
 * who then alters or truncates the audit files would also have to rewrite the Raft log on a majority of nodes.
 *
 * The node also verifies its files against the committed anchor, which detects changes made while it was down.
 */
import type { AuditAnchors } from "../access-state.ts";
import type { ChainHead } from "./audit-log-view.ts";

export interface AnchoringParts {
  readonly nodeId: string;
  readonly intervalMs: number;
  /** Syncs all records and returns the newest durable one. */
  makeDurable(): Promise<ChainHead | null>;
  /** Returns the hash of a local record: null if the record is missing, or undefined if the files cannot be read. */
  hashAt(sequence: number): Promise<string | null | undefined>;
  /** Called when the local record differs from the anchor. `found` is null if the record is missing. */
  mismatch(anchor: ChainHead, found: string | null): void;
  failed(error: Error): void;
}

export class Anchoring {
  readonly #parts: AnchoringParts;
  #anchors: AuditAnchors | null = null;
  #isCaughtUp: () => boolean = () => false;
  #nextMs = 0;
  #isBusy = false;
  /** The highest sequence that this process has anchored. Anchors up to it need no check. */
  #proposed = 0;
  #checked = 0;

  constructor(parts: AnchoringParts) {
    this.#parts = parts;
  }

  /** `isCaughtUp` tells whether the node has applied its earlier proposals. Before that, the check could miss an anchor. */
  attach(anchors: AuditAnchors, isCaughtUp: () => boolean): void {
    this.#anchors = anchors;
    this.#isCaughtUp = isCaughtUp;
  }

  /** Returns this node's latest anchor, or null. */
  anchored(): ChainHead | null {
    const anchor = this.#anchors?.latest().get(this.#parts.nodeId);
    return anchor === undefined ? null : { sequence: anchor.sequence, hash: anchor.head };
  }

  all(): readonly (readonly [string, ChainHead])[] {
    const latest = [...(this.#anchors?.latest() ?? [])];
    return latest.map(([nodeId, { sequence, head }]) => [nodeId, { sequence, hash: head }]);
  }

  /** Call this frequently. Once per interval, it proposes an anchor if there are new records. */
  tick(nowMs: number): void {
    const anchors = this.#anchors;
    if (anchors === null || this.#isBusy || nowMs < this.#nextMs || !this.#isCaughtUp()) return;
    this.#nextMs = nowMs + this.#parts.intervalMs;
    this.#isBusy = true;
    this.#round(anchors).then(
      () => {
        this.#isBusy = false;
      },
      (error: Error) => {
        this.#isBusy = false;
        this.#parts.failed(error);
      },
    );
  }

  async #round(anchors: AuditAnchors): Promise<void> {
    await this.#check();
    const head = await this.#parts.makeDurable();
    const newest = Math.max(this.anchored()?.sequence ?? 0, this.#proposed);
    if (head === null || head.sequence <= newest) return;
    const isIn = await new Promise<boolean>((resolve) => {
      anchors.propose({ sequence: head.sequence, head: head.hash }, resolve);
    });
    if (isIn) this.#proposed = head.sequence;
  }

  /** Verifies each anchor from an earlier process once. */
  async #check(): Promise<void> {
    const anchor = this.anchored();
    if (anchor === null || anchor.sequence <= Math.max(this.#checked, this.#proposed)) return;
    const found = await this.#parts.hashAt(anchor.sequence);
    if (found === undefined) return;
    this.#checked = anchor.sequence;
    if (found !== anchor.hash) this.#parts.mismatch(anchor, found);
  }
}
