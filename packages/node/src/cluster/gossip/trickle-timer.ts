/**
 * The Trickle timer (RFC 6206). It fires at a random time in the second half of an interval, which doubles while
 * nothing changes and resets after a change. Updates therefore spread quickly, and a stable cluster sends little.
 */
import type { Intervals } from "./intervals.ts";

export interface GossipClock {
  /** A monotonic clock. */
  nowMs(): number;
  /** Returns a function that cancels the timer. */
  after(delayMs: number, run: () => void): () => void;
}

export class TrickleTimer {
  readonly #clock: GossipClock;
  readonly #random: () => number;
  readonly #publishState: () => void;
  #timing: Intervals;
  #intervalMs = 0;
  #cancel: (() => void) | null = null;

  constructor(
    ports: { readonly clock: GossipClock; random(): number },
    timing: Intervals,
    speak: () => void,
  ) {
    this.#clock = ports.clock;
    this.#random = () => ports.random();
    this.#timing = timing;
    this.#publishState = speak;
  }

  setIntervals(timing: Intervals): void {
    this.#timing = timing;
  }

  /** Resets to the shortest interval, unless that is already running. */
  expedite(): void {
    if (this.#cancel !== null && this.#intervalMs <= this.#timing.leastMs) return;
    this.#cancel?.();
    this.#intervalMs = this.#timing.leastMs;
    this.#plan(0);
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = null;
  }

  /** `restMs` is the remainder of the previous interval. */
  #plan(restMs: number): void {
    const atMs = this.#intervalMs * (0.5 + this.#random() / 2);
    this.#cancel = this.#clock.after(restMs + atMs, () => {
      const leftMs = this.#intervalMs - atMs;
      this.#intervalMs = Math.min(this.#intervalMs * 2, this.#timing.mostMs);
      this.#plan(leftMs);
      this.#publishState();
    });
  }
}
