import { setTimeout as delay } from "node:timers/promises";
import type { BenchSettings } from "./settings.ts";

/**
 * Pauses when the load switches to another peer (a measured server or cluster). Ferrite collects its garbage some seconds after a
 * load ends, which must not count against the next peer.
 */
export class PeerSwitch {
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
