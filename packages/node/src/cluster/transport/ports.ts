/** What the peer network is given from outside: a voice, time and chance. */
import type { PeerRefusal } from "./connection-refusal.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";

export interface PeerClock {
  /** Unix ms. */
  nowMs(): number;
  /** Runs `run` once after `delayMs`; the returned function calls it off. */
  after(delayMs: number, run: () => void): () => void;
}

export interface PeerPorts {
  readonly logger: ServerLogger;
  /** For the trail. Must not throw; what equals a refusal of a moment ago is only counted. */
  onRefused(refusal: PeerRefusal): void;
  readonly clock: PeerClock;
  /** In [0, 1). */
  random(): number;
}

/** The machine's clock. Its timers do not keep the process alive. */
export const systemPeerClock: PeerClock = {
  nowMs: () => Date.now(),
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs);
    timer.unref();
    return () => {
      clearTimeout(timer);
    };
  },
};
