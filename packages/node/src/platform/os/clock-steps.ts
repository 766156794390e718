/** Whether somebody has set the wall clock since a moment. What only runs a little faster or slower is no step. */
import { BOOT_CLOCK_STEP_MS, machineTime, type TimeSources } from "./continuous-clock.ts";

export class ClockSteps {
  readonly #time: Pick<TimeSources, "wallMs" | "sinceBootMs">;
  readonly #wallAheadMs: number;

  constructor(time: Pick<TimeSources, "wallMs" | "sinceBootMs"> = machineTime) {
    this.#time = time;
    this.#wallAheadMs = time.wallMs() - time.sinceBootMs();
  }

  /** By what all steps together have moved it, ahead when above 0. The time since boot goes on while the machine sleeps. */
  sumMs(): number {
    const movedMs = this.#time.wallMs() - this.#time.sinceBootMs() - this.#wallAheadMs;
    return Math.abs(movedMs) <= 2 * BOOT_CLOCK_STEP_MS ? 0 : Math.round(movedMs);
  }
}
