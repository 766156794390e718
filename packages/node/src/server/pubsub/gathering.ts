/**
 * Whether what is published now should wait a little for more. Clients that publish and wait for their answers get those of one batch
 * together, and soon publish again, one after the other: sent at once, the first of them would be a batch of their own, and each batch
 * costs every listener at every node a write.
 *
 *   batch of 50 ── answers ──> 50 are awaited ──┬─ they are there ───> batch
 *                                               └─ GATHER_MS_MAX ────> batch of those that are
 *
 * When few have come the next batches wait for nobody.
 */
import { GATHER_MESSAGES_MIN, GATHER_MS_MAX, GATHER_PAUSE_BATCHES } from "./limits.ts";

export interface GatheringPorts {
  after(milliseconds: number, run: () => void): void;
  /** All are there, or it has taken too long. */
  ended(): void;
}

export class Gathering {
  readonly #ports: GatheringPorts;
  /** Messages that are to come together; 0: nothing is waited for. */
  #awaited = 0;
  #came = 0;
  /** How many times it has begun. */
  #begun = 0;
  /** Batches that wait for nothing, as the last wait was in vain. */
  #pauses = 0;

  constructor(ports: GatheringPorts) {
    this.#ports = ports;
  }

  get isOn(): boolean {
    return this.#awaited > 0;
  }

  /** Those who have published so many messages may do so again. */
  begin(messages: number): void {
    if (messages < GATHER_MESSAGES_MIN) return;
    if (this.#pauses > 0) {
      this.#pauses--;
      return;
    }
    this.#awaited = messages;
    this.#came = 0;
    const turn = ++this.#begun;
    this.#ports.after(GATHER_MS_MAX, () => {
      if (turn !== this.#begun || !this.isOn) return;
      if (this.#came * 2 < this.#awaited) this.#pauses = GATHER_PAUSE_BATCHES;
      this.#end();
    });
  }

  /** So many have come. */
  reached(messages: number): void {
    this.#came = messages;
    if (this.isOn && messages >= this.#awaited) this.#end();
  }

  #end(): void {
    this.#awaited = 0;
    this.#ports.ended();
  }
}
