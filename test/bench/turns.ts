import { setTimeout as delay } from "node:timers/promises";
import type { BenchSettings } from "./settings.ts";

/** Peers that are loaded by turns. Ferrite collects its garbage some seconds after its load has ended, which must not count against the next. */
export class Turns {
  readonly #pauseMs: number;
  #lastPeer: string | null = null;

  constructor({ settleMs, warmupMs }: Pick<BenchSettings, "settleMs" | "warmupMs">) {
    this.#pauseMs = Math.max(0, settleMs - warmupMs);
  }

  /** Returns when the warm-up of `peer` may begin. */
  async begin(peer: string): Promise<void> {
    if (this.#lastPeer !== null && this.#lastPeer !== peer) await delay(this.#pauseMs);
    this.#lastPeer = peer;
  }
}
