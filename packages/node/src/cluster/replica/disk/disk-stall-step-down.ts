/**
 * Gives up leadership while this node's disk is stalled, and prevents the node from regaining it.
 *
 * The leader first tries a transfer to the most up-to-date voter, which disrupts clients least. If that does not succeed within an election
 * timeout, it steps down, provided that another voter has stored more of the log. If none has, the other disks are stalled too, as with
 * shared storage. An election could not proceed and would only prolong the pause, so the node stays leader and retries.
 *
 * A stalled node starts no election. It could not win, because its own vote must be durable, but its higher term would depose the current
 * leader.
 */
import type { Message, RaftCoreApi } from "@ferrite/raft";

export interface DiskStallStepDownOptions {
  readonly core: RaftCoreApi;
  /** How long a transfer may take before the node simply steps down. */
  readonly electionTimeoutMs: number;
  /** No other node could lead, so stepping down would not help. */
  isAlone(): boolean;
}

export class DiskStallStepDown {
  readonly #options: DiskStallStepDownOptions;
  /** When to step down if the transfer has not completed. Null while no transfer is pending. */
  #stepDownAtMs: number | null = null;

  constructor(options: DiskStallStepDownOptions) {
    this.#options = options;
  }

  /** Called when the stall begins, and again while it lasts and this node still leads. */
  leave(nowMs: number): void {
    const { core, electionTimeoutMs } = this.#options;
    if (core.role() !== "leader" || this.#options.isAlone()) return;
    if (!core.transferLeadership() && this.#isBehind()) core.stepDown();
    else this.#stepDownAtMs = nowMs + electionTimeoutMs;
  }

  /** Called at each tick during a stall. */
  tick(nowMs: number): void {
    const { core } = this.#options;
    if (core.role() !== "leader") {
      this.#stepDownAtMs = null;
    } else if (this.#stepDownAtMs === null) {
      // The stall has just begun, or votes that were already in flight have elected this node.
      this.leave(nowMs);
    } else if (nowMs >= this.#stepDownAtMs) {
      this.#stepDownAtMs = null;
      if (this.#isBehind()) core.stepDown();
      else this.leave(nowMs);
    }
  }

  /** Whether another voter has stored entries that are not durable here. */
  #isBehind(): boolean {
    const { durableIndex, progress } = this.#options.core.status();
    return [...progress.values()].some(
      ({ learner, matchIndex }) => !learner && matchIndex > durableIndex,
    );
  }

  /** The stall has ended. */
  ended(): void {
    this.#stepDownAtMs = null;
  }

  /** Whether the core may tick. A follower that does not tick starts no election. */
  mayTick(): boolean {
    return this.#options.core.role() === "leader" || this.#options.isAlone();
  }

  /** A stalled node does not accept a leadership transfer. */
  isRefused(message: Message): boolean {
    return message.kind === "timeoutNow";
  }
}
