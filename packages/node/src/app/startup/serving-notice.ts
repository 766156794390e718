/**
 * The line of the log that says when clients are served. Ports are open before, as clients wait better at a node that says
 * LOADING than at one that refuses connections; so nothing that is logged earlier may be taken for it.
 */
import type { Logger } from "pino";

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
