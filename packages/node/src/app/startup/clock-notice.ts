/** Tells when the time by which keys expire is far from this node's clock, and when it is no longer. */
import type { Logger } from "pino";
import { CLOCK_OFFSET_MS_MAX } from "../../cluster/replica/majority-clock.ts";

export const CLOCK_NOTICE_INTERVAL_MS = 5000;

const AHEAD =
  "the cluster's time is ahead of this node's clock: either this clock is slow, or the " +
  "cluster's time was once set too far ahead and never goes back";
const BEHIND =
  "this node's clock is ahead of the cluster's time; keys expire by the cluster's time";

export class ClockNotice {
  readonly #logger: Pick<Logger, "warn" | "info">;
  #told: string | null = null;

  constructor(logger: Pick<Logger, "warn" | "info">) {
    this.#logger = logger;
  }

  /** `offsetMs`: the cluster's time less this node's. */
  look(offsetMs: number): void {
    const way = offsetMs > 0 ? AHEAD : BEHIND;
    const text = Math.abs(offsetMs) > CLOCK_OFFSET_MS_MAX ? way : null;
    if (text === this.#told) return;
    this.#told = text;
    if (text === null)
      this.#logger.info({ offsetMs }, "this node's clock agrees with the cluster's time again");
    else this.#logger.warn({ offsetMs }, text);
  }
}
