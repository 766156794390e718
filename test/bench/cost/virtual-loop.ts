/** One node's event loop on virtual time, and the replacement of the process's clocks. */

const EPOCH_MS = 1_800_000_000_000;

/** The time that all nodes of a process see. */
export class VirtualClock implements Disposable {
  nowMs = 0.5;
  readonly #runningMs = performance.now.bind(performance);
  readonly #wallMs = Date.now.bind(Date);

  /** Replaces the process's clocks until it is disposed of. */
  constructor() {
    // The real clocks are still read, so that the count includes what reading them costs.
    const runningMs = this.#runningMs;
    const wallMs = this.#wallMs;
    performance.now = () => {
      runningMs();
      return this.nowMs;
    };
    Date.now = () => {
      wallMs();
      return EPOCH_MS + Math.floor(this.nowMs);
    };
  }

  [Symbol.dispose](): void {
    performance.now = this.#runningMs;
    Date.now = this.#wallMs;
  }
}

interface Timer {
  readonly atMs: number;
  readonly run: () => void;
}

export class VirtualLoop {
  readonly #clock: VirtualClock;
  readonly #deferred: (() => void)[] = [];
  /** The pending timers, earliest first. */
  #timers: Timer[] = [];

  constructor(clock: VirtualClock) {
    this.#clock = clock;
  }

  /** When the next iteration has work. */
  get dueAtMs(): number {
    return this.#deferred.length > 0 ? 0 : (this.#timers[0]?.atMs ?? Infinity);
  }

  soon(run: () => void): void {
    this.#deferred.push(run);
  }

  /** Returns a function that cancels the timer. */
  after(delayMs: number, run: () => void): () => void {
    const timer = { atMs: this.#clock.nowMs + delayMs, run };
    this.#timers.splice(this.#timers.findLastIndex(({ atMs }) => atMs <= timer.atMs) + 1, 0, timer);
    return () => {
      this.#timers = this.#timers.filter((other) => other !== timer);
    };
  }

  /** Runs the callbacks that have been deferred so far, and a timer that is due. */
  iterate(): void {
    for (let left = this.#deferred.length; left > 0; left--) this.#deferred.shift()!();
    if (this.#timers.length > 0 && this.#timers[0].atMs <= this.#clock.nowMs)
      this.#timers.shift()!.run();
  }
}
