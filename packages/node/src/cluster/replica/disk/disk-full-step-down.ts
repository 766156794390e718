/**
 * A leader with a full disk cannot append and blocks the writes of all nodes, so it transfers leadership. If all disks are full, leadership
 * rotates slowly until space is freed.
 */
import type { RaftCoreApi } from "@ferrite/raft";

/** The interval between transfer attempts. */
const RETRY_MS = 1000;

export class DiskFullStepDown {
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
