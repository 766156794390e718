/** The clocks of one machine, which keep running across process restarts. */
import type { Scheduler } from "./scheduler.ts";

/** The resolution at which Linux reports the time since boot. */
const BOOT_CLOCK_STEP_MS = 10;
const EPOCH_MS = 1_700_000_000_000;

export class MachineClock {
  readonly #scheduler: Scheduler;
  /** Clock rate relative to true time. */
  rate = 1;
  #wallOffsetMs = 0;
  #sleptMs = 0;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** Steps the wall clock only. */
  jump(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }

  /** Records a suspension of `afterMs` of true time that has just ended. */
  woke(afterMs: number): void {
    this.#sleptMs += afterMs * this.rate;
  }

  /** The monotonic clock, which stops while the machine is suspended. */
  readonly runningMs = (): number => this.#sinceStartMs() - this.#sleptMs;

  readonly sinceBootMs = (): number => {
    const sinceBootMs = this.#sinceStartMs();
    return sinceBootMs - (sinceBootMs % BOOT_CLOCK_STEP_MS);
  };

  readonly wallMs = (): number => EPOCH_MS + this.#sinceStartMs() + this.#wallOffsetMs;

  readonly #sinceStartMs = (): number => this.#scheduler.nowMs * this.rate;

  /** Converts a duration on this clock to true time. */
  truly(ms: number): number {
    return ms / this.rate;
  }
}
