/** The event loop of one simulated process, on virtual time. */
import type { EventLoop, LoopTimer } from "@ferrite/node/simulation";

/** Each clock read advances time by this much. Otherwise no time slice would ever end. */
const CLOCK_READ_MS = 0.02;

export interface LifeTime {
  readonly monotonicMs: () => number;
  /** `defer` and `after` schedule work in this process only. */
  readonly defer: (run: () => void) => void;
  readonly after: (milliseconds: number, run: () => void) => void;
}

export class LifeLoop implements EventLoop {
  readonly #time: LifeTime;
  #clockReads = 0;

  constructor(time: LifeTime) {
    this.#time = time;
  }

  nowMs(): number {
    return this.#time.monotonicMs() + ++this.#clockReads * CLOCK_READ_MS;
  }

  soon(run: () => void): void {
    this.#time.defer(run);
  }

  after(delayMs: number, run: () => void): LoopTimer {
    let planned = 0;
    const plan = (): void => {
      const own = ++planned;
      this.#time.after(delayMs, () => own === planned && run());
    };
    plan();
    return { refresh: plan, close: () => void planned++ };
  }
}
