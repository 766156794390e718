/** An event loop on virtual time, which also replaces the process's clocks. */
import { BenchError } from "../errors.ts";

const EPOCH_MS = 1_800_000_000_000;
/** The virtual time that each event takes. */
const EVENT_MS = 0.05;
const WAIT_MS_MAX = 60_000;

interface Timer {
  readonly atMs: number;
  readonly run: () => void;
}

export class VirtualLoop {
  #nowMs = 0.5;
  readonly #events: (() => void)[] = [];
  /** The pending timers, earliest first. */
  #timers: Timer[] = [];

  constructor() {
    // The real clocks are still read, so that the count includes what reading them costs.
    const runningMs = performance.now.bind(performance);
    const wallMs = Date.now.bind(Date);
    performance.now = () => {
      runningMs();
      return this.#nowMs;
    };
    Date.now = () => {
      wallMs();
      return EPOCH_MS + Math.floor(this.#nowMs);
    };
  }

  soon(run: () => void): void {
    this.#events.push(run);
  }

  /** Returns a function that cancels the timer. */
  after(delayMs: number, run: () => void): () => void {
    const timer = { atMs: this.#nowMs + delayMs, run };
    this.#timers.splice(this.#timers.findLastIndex(({ atMs }) => atMs <= timer.atMs) + 1, 0, timer);
    return () => {
      this.#timers = this.#timers.filter((other) => other !== timer);
    };
  }

  /** Runs until no event is left and `isDone` holds. */
  runUntil(isDone: () => boolean): void {
    const endMs = this.#nowMs + WAIT_MS_MAX;
    while (this.#events.length > 0 || !isDone()) {
      if (this.#events.length === 0) this.#nowMs = Math.max(this.#nowMs, this.#timers[0].atMs);
      if (this.#nowMs > endMs) throw new BenchError("the nodes in memory make no progress");
      if (this.#timers[0]?.atMs <= this.#nowMs) this.#timers.shift()!.run();
      else this.#events.shift()!();
      this.#nowMs += EVENT_MS;
    }
  }
}
