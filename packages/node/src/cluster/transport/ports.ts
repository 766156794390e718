/** The peer network's dependencies: logging, time and randomness. */
import type { PeerRefusal } from "./connection-refusal.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";

export interface PeerClock {
  /** Unix ms. */
  nowMs(): number;
  /** Runs `run` once after `delayMs`. The returned function cancels it. */
  after(delayMs: number, run: () => void): () => void;
}

export interface PeerPorts {
  readonly logger: ServerLogger;
  /** Records a refusal in the audit log, and must not throw. It is not called for a repeat of a recent refusal. */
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
