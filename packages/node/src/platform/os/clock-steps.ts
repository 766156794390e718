/** Detects steps of the wall clock since this object was created. Gradual slewing does not count. */
import { BOOT_CLOCK_STEP_MS, machineTime, type TimeSources } from "./continuous-clock.ts";

export class ClockSteps {
  readonly #time: Pick<TimeSources, "wallMs" | "sinceBootMs">;
  readonly #wallAheadMs: number;

  constructor(time: Pick<TimeSources, "wallMs" | "sinceBootMs"> = machineTime) {
    this.#time = time;
    this.#wallAheadMs = time.wallMs() - time.sinceBootMs();
  }

  /** The sum of all steps; positive means forward. Suspensions do not count, because the time since boot includes them. */
  sumMs(): number {
    const movedMs = this.#time.wallMs() - this.#time.sinceBootMs() - this.#wallAheadMs;
    return Math.abs(movedMs) <= 2 * BOOT_CLOCK_STEP_MS ? 0 : Math.round(movedMs);
  }
}
