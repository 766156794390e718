/**
 * When it is looked at who answers. A timer of its own would wake a node up as often as everything else together: the replica
 * is awake now and then anyway, and there is a timer only while an answer is outstanding.
 *
 *   ticks of the replica   │         │         │         │
 *   looks                  │         │         │ · · · · │         a member was silent at the third, and has answered then
 */
import { LOOK_MS } from "./limits.ts";

export interface LookPorts {
  /** Monotonic. */
  nowMs(): number;
  /** Runs `run` once; the returned function calls it off. */
  after(delayMs: number, run: () => void): () => void;
  /** Returns after how many ms the next look is of use. */
  look(nowMs: number): number;
  isWaiting(): boolean;
}

export class LookTimes {
  readonly #ports: LookPorts;
  #dueMs = 0;
  #cancel: (() => void) | null = null;
  #isStopped = false;

  constructor(ports: LookPorts) {
    this.#ports = ports;
  }

  /** The replica is awake. */
  ticked(): void {
    if (this.#isStopped || this.#cancel !== null || this.#ports.nowMs() < this.#dueMs) return;
    this.#look();
  }

  /** A datagram came. It may have been a question that only somebody else can answer. */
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
