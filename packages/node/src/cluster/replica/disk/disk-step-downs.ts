/** Keeps a node whose disk is full or stalled from leading, as far as possible. */
import type { Message, RaftCoreApi } from "@ferrite/raft";
import type { ReplicaEvents } from "../options.ts";
import type { DiskWatch } from "./disk-watch.ts";
import { DiskStallStepDown, type DiskStallStepDownOptions } from "./disk-stall-step-down.ts";

export class DiskStepDowns {
  readonly #disk: DiskWatch;
  readonly #full: DiskFullStepDown;
  readonly #stalled: DiskStallStepDown;

  constructor(disk: DiskWatch, options: DiskStallStepDownOptions & { readonly core: RaftCoreApi }) {
    this.#disk = disk;
    this.#full = new DiskFullStepDown(options.core);
    this.#stalled = new DiskStallStepDown(options);
  }

  /** Checks the disk before each tick, and reports the start and end of a stall. */
  watch(nowMs: number, events: Pick<ReplicaEvents, "diskStalled">): void {
    const change = this.#disk.tick();
    if (change === "ended") this.#stalled.ended();
    if (change !== null) events.diskStalled(change === "begun");
    if (this.#disk.isStalled) this.#stalled.tick(nowMs);
  }

  mayTick(): boolean {
    return !this.#disk.isStalled || this.#stalled.mayTick();
  }

  /** Whether the message would make this node lead while its disk is stalled. */
  isRefused(message: Message): boolean {
    return this.#disk.isStalled && this.#stalled.isRefused(message);
  }

  /** Transfers leadership, if this node leads, because its disk is full. */
  leaveFull(nowMs: number): void {
    this.#full.leave(nowMs);
  }
}

/** The interval between transfer attempts. */
const RETRY_MS = 1000;

/**
 * A leader with a full disk cannot append and blocks the writes of all nodes, so it transfers leadership. If all disks are full, leadership
 * rotates slowly until space is freed.
 */
class DiskFullStepDown {
  readonly #core: RaftCoreApi;
  #notBeforeMs = 0;

  constructor(core: RaftCoreApi) {
    this.#core = core;
  }

  /** Starts a transfer if this node leads and the interval has passed. */
  leave(nowMs: number): void {
    if (nowMs < this.#notBeforeMs || this.#core.role() !== "leader") return;
    this.#notBeforeMs = nowMs + RETRY_MS;
    this.#core.transferLeadership();
  }
}
