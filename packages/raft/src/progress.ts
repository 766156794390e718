/**
 * The leader's replication state for one follower.
 *
 *   probe      the match point is unknown: one append at a time, until one is accepted
 *   replicate  the match point is known: appends are pipelined, up to the in-flight window
 *   snapshot   the follower needs entries that are neither in memory nor on disk: no appends until a snapshot is installed
 *
 *       rejected append, broken link               append accepted
 *   replicate ----------------------> probe ----------------------> replicate
 *                                      |  ^
 *              entry before is missing |  | installed, or caught up otherwise
 *                                      v  |
 *                                    snapshot
 */
import { Inflights, type InflightLimits } from "./inflights.ts";
import type { SnapshotTransfer } from "./snapshot-transfer.ts";
import type { Index, NodeId } from "./types.ts";

export class Progress {
  readonly id: NodeId;
  readonly inflights: Inflights;
  /** The highest index that is known to match and to be durable on the follower. */
  matchIndex: Index = 0;
  /** First entry of the next append; always above `matchIndex`. */
  nextIndex: Index;
  /** While set, no further probe is sent. */
  probeInFlight = false;
  /** The probe's response is overdue, so the next heartbeat response means that the probe was lost. */
  probeOverdue = false;
  /** Not null exactly in the snapshot state. */
  snapshot: SnapshotTransfer | null = null;
  /** The first index of the driver's pending disk read for this follower, or 0 if there is none. */
  readingIndex: Index = 0;
  /** The index of the newest snapshot offered to the follower, which would ignore an older one as stale. */
  snapshotIndexOffered: Index = 0;
  /** The highest commit index sent to the follower. */
  commitSent: Index = 0;
  /** Whether to send a new commit index without waiting for the next append. */
  commitPushDue = false;
  /** Whether the next flush must send all entries instead of holding them back (spare-followers.ts). */
  isExpedited = false;
  /** The highest read round (a numbered heartbeat for ReadIndex, see read-only.ts) that the follower has confirmed. */
  readRoundConfirmed = 0;
  /** The leader's tick of the latest heartbeat whose lease request the follower granted (lease.ts), or 0. */
  promisedTick = 0;
  /** `matchIndex` at the last heartbeat response. If it has not advanced by the next one, an append may have been lost. */
  matchAtHeartbeat: Index = -1;
  /** The leader's tick count when it last heard from the follower. */
  heardAtTick: number;

  #replicating = false;

  constructor(options: {
    readonly id: NodeId;
    readonly nextIndex: Index;
    readonly heardAtTick: number;
    readonly limits: InflightLimits;
  }) {
    this.id = options.id;
    this.nextIndex = options.nextIndex;
    this.heardAtTick = options.heardAtTick;
    this.inflights = new Inflights(options.limits);
  }

  get state(): "probe" | "replicate" | "snapshot" {
    if (this.snapshot !== null) {
      return "snapshot";
    }
    return this.#replicating ? "replicate" : "probe";
  }

  becomeProbe(nextIndex: Index): void {
    this.#replicating = false;
    this.snapshot = null;
    this.nextIndex = Math.max(nextIndex, this.matchIndex + 1);
    this.probeInFlight = false;
    this.probeOverdue = false;
    this.inflights.clear();
  }

  /** Suspends probing until the follower responds. */
  waitForSignOfLife(): void {
    this.probeInFlight = true;
    this.probeOverdue = true;
  }

  becomeReplicate(): void {
    this.#replicating = true;
    this.snapshot = null;
    this.nextIndex = this.matchIndex + 1;
    this.probeInFlight = false;
    this.probeOverdue = false;
    this.inflights.clear();
  }

  becomeSnapshot(transfer: SnapshotTransfer): void {
    this.#replicating = false;
    this.snapshot = transfer;
    this.probeInFlight = false;
    this.probeOverdue = false;
    this.inflights.clear();
  }
}
