/**
 * The line of the log that says when clients are served. Ports are open before, as clients wait better at a node that says
 * LOADING than at one that refuses connections; so nothing that is logged earlier may be taken for it.
 */
import type { Logger } from "pino";
import { CLOCK_OFFSET_MS_MAX } from "../../cluster/replica/majority-clock.ts";

/** Redis' words: scripts and test containers wait for them. */
const SERVING = "Ready to accept connections";
const LOOK_INTERVAL_MS = 50;

export interface ServingNoticePorts {
  /** Resolves when the first users are known: with null, or with why they can not be. */
  readonly booted: Promise<Error | null>;
  /** What PING is answered, or null: clients are served. */
  readonly refusal: () => string | null;
  readonly logger: Logger;
}

/** Writes it once, as soon as it is true. Returns how to stop looking. */
export function announceServing({ booted, refusal, logger }: ServingNoticePorts): () => void {
  let isOver = false;
  let timer: NodeJS.Timeout | undefined;
  const end = (): void => {
    isOver = true;
    clearInterval(timer);
  };
  const look = (): void => {
    if (refusal() !== null) return;
    end();
    logger.info({}, SERVING);
  };
  void booted.then((problem) => {
    if (isOver || problem !== null) return;
    timer = setInterval(look, LOOK_INTERVAL_MS);
    look();
  });
  return end;
}

export const CLOCK_NOTICE_INTERVAL_MS = 5000;

const AHEAD =
  "the cluster's time is ahead of this node's clock: either this clock is slow, or the " +
  "cluster's time was once set too far ahead and never goes back";
const BEHIND =
  "this node's clock is ahead of the cluster's time; keys expire by the cluster's time";

/** Tells when the time by which keys expire is far from this node's clock, and when it is no longer. */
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
