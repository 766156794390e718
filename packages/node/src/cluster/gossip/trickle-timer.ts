/**
 * When to speak (RFC 6206): at a moment drawn from the second half of an interval, which doubles as long as nothing is new,
 * and is short again after news. So members that lack something get it at once, and nobody repeats much.
 */
import type { Pace } from "./pace.ts";

export interface GossipClock {
  /** Never goes back. */
  nowMs(): number;
  /** The returned function cancels. */
  after(delayMs: number, run: () => void): () => void;
}

export class TrickleTimer {
  readonly #clock: GossipClock;
  readonly #random: () => number;
  readonly #speak: () => void;
  #pace: Pace;
  #intervalMs = 0;
  #cancel: (() => void) | null = null;

  constructor(
    ports: { readonly clock: GossipClock; random(): number },
    pace: Pace,
    speak: () => void,
  ) {
    this.#clock = ports.clock;
    this.#random = () => ports.random();
    this.#pace = pace;
    this.#speak = speak;
  }

  setPace(pace: Pace): void {
    this.#pace = pace;
  }

  /** There is news: the shortest interval begins, unless it is running. */
  hurry(): void {
    if (this.#cancel !== null && this.#intervalMs <= this.#pace.leastMs) return;
    this.#cancel?.();
    this.#intervalMs = this.#pace.leastMs;
    this.#plan(0);
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = null;
  }

  /** `restMs`: what is left of the interval before. */
  #plan(restMs: number): void {
    const atMs = this.#intervalMs * (0.5 + this.#random() / 2);
    this.#cancel = this.#clock.after(restMs + atMs, () => {
      const leftMs = this.#intervalMs - atMs;
      this.#intervalMs = Math.min(this.#intervalMs * 2, this.#pace.mostMs);
      this.#plan(leftMs);
      this.#speak();
    });
  }
}
