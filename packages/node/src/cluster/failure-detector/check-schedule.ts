/**
 * Schedules the prober's checks. A permanent timer would double an idle node's wakeups, so the checks follow the replica's ticks, and a
 * timer runs only while a reply is outstanding.
 *
 *   ticks of the replica   │         │         │         │
 *   checks                 │         │         │ · · · · │         a member was silent at the third tick, and then replied
 */
import { LOOK_MS } from "./limits.ts";

export interface CheckSchedulePorts {
  /** Monotonic. */
  nowMs(): number;
  /** Starts a one-shot timer, and returns a function that cancels it. */
  after(delayMs: number, run: () => void): () => void;
  /** Runs a check, and returns the delay in ms until the next one is due. */
  look(nowMs: number): number;
  isWaiting(): boolean;
}

export class CheckSchedule {
  readonly #ports: CheckSchedulePorts;
  #dueMs = 0;
  #cancel: (() => void) | null = null;
  #isStopped = false;

  constructor(ports: CheckSchedulePorts) {
    this.#ports = ports;
  }

  /** Called at each tick of the replica. */
  ticked(): void {
    if (this.#isStopped || this.#cancel !== null || this.#ports.nowMs() < this.#dueMs) return;
    this.#look();
  }

  /** Called for each datagram. A request for an indirect probe sends a ping, whose reply must be timed. */
  received(): void {
    if (this.#cancel === null && this.#ports.isWaiting()) this.#lookIn(LOOK_MS);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }

  #look(): void {
    const nowMs = this.#ports.nowMs();
    const waitMs = this.#ports.look(nowMs);
    this.#dueMs = nowMs + waitMs;
    if (this.#ports.isWaiting()) this.#lookIn(waitMs);
  }

  #lookIn(delayMs: number): void {
    if (this.#isStopped) return;
    this.#cancel = this.#ports.after(delayMs, () => {
      this.#cancel = null;
      this.#look();
    });
  }
}
