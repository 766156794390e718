/**
 * Keeps a node whose disk is full or stalled from leading, as far as possible.
 *
 * A stalled leader first tries a transfer to the most up-to-date voter, which disrupts clients least. If that does not succeed within an election
 * timeout, it steps down, provided that another voter has stored more of the log. If none has, the other disks are stalled too, as with
 * shared storage. An election could not proceed and would only prolong the pause, so the node stays leader and retries.
 *
 * A stalled node starts no election. It could not win, because its own vote must be durable, but its higher term would depose the current
 * leader.
 */
import type { Message } from "@ferrite/raft";
import type { DiskWatch } from "./disk-watch.ts";
import { ReplicaPart, type ReplicaContext } from "../context/context.ts";

/** The interval between transfer attempts of a leader with a full disk. */
const RETRY_MS = 1000;

export class DiskStepDowns extends ReplicaPart {
  readonly #disk: DiskWatch;
  #retryAtMs = 0;
  /** When a stalled leader steps down if its transfer has not completed. Null while no transfer is pending. */
  #stepDownAtMs: number | null = null;

  constructor(replica: ReplicaContext, disk: DiskWatch) {
    super(replica);
    this.#disk = disk;
  }

  /** Checks the disk before each tick, and reports the start and end of a stall. */
  watch(nowMs: number): void {
    const replica = this.replica;
    const change = this.#disk.tick();
    if (change === "ended") this.#stepDownAtMs = null;
    if (change !== null) replica.ports.events.diskStalled(change === "begun");
    if (!this.#disk.isStalled) return;
    if (!replica.leads()) {
      this.#stepDownAtMs = null;
    } else if (this.#stepDownAtMs === null) {
      // The stall has just begun, or votes that were already in flight have elected this node.
      this.#leaveStalled(nowMs);
    } else if (nowMs >= this.#stepDownAtMs) {
      this.#stepDownAtMs = null;
      if (this.#isBehind()) replica.core.stepDown();
      else this.#leaveStalled(nowMs);
    }
  }

  /** Whether the core may tick. A follower that does not tick starts no election. */
  mayTick(): boolean {
    return !this.#disk.isStalled || this.replica.leads() || this.replica.isAlone();
  }

  /** A stalled node does not accept a leadership transfer. */
  isRefused(message: Message): boolean {
    return this.#disk.isStalled && message.kind === "timeoutNow";
  }

  /**
   * A leader with a full disk cannot append and blocks the writes of all nodes, so it transfers leadership. If all disks are full, leadership
   * rotates slowly until space is freed.
   */
  leaveFull(nowMs: number): void {
    if (nowMs < this.#retryAtMs || !this.replica.leads()) return;
    this.#retryAtMs = nowMs + RETRY_MS;
    this.replica.core.transferLeadership();
  }

  #leaveStalled(nowMs: number): void {
    const { core, limits } = this.replica;
    if (this.replica.isAlone()) return;
    if (!core.transferLeadership() && this.#isBehind()) core.stepDown();
    else this.#stepDownAtMs = nowMs + limits.electionTimeoutMs;
  }

  /** Whether another voter has stored entries that are not durable here. */
  #isBehind(): boolean {
    const { durableIndex, progress } = this.replica.core.status();
    return [...progress.values()].some(
      ({ learner, matchIndex }) => !learner && matchIndex > durableIndex,
    );
  }
}
