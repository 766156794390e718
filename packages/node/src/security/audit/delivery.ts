/** The batching and the backoff that the audit files and the other sinks share. */
import type { SealedRecord } from "./chain.ts";
import type { AuditClock } from "./clock.ts";
import { BATCH_BYTES_MAX, RETRY_DELAY_MS_MAX, RETRY_DELAY_MS_MIN } from "./limits.ts";

/** The leading records that fit into one batch and into `bytesMax`. The first one is always included. */
export function nextBatch(
  queue: readonly SealedRecord[],
  countMax: number,
  bytesMax: number = BATCH_BYTES_MAX,
): SealedRecord[] {
  let bytesLeft = Math.min(bytesMax, BATCH_BYTES_MAX);
  const end = queue.findIndex(
    ({ line }, at) => ((bytesLeft -= line.length) < 0 && at > 0) || at === countMax,
  );
  return queue.slice(0, end < 0 ? queue.length : end);
}

/** Pauses that double in length until `reset`. */
export class Backoff {
  readonly #clock: AuditClock;
  #delayMs = RETRY_DELAY_MS_MIN;
  /** Ends the current pause early. */
  wake: () => void = (): void => undefined;

  constructor(clock: AuditClock) {
    this.#clock = clock;
  }

  async pause(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = this.#clock.after(this.#delayMs, resolve);
    this.wake = resolve;
    await promise;
    cancel();
    this.#delayMs = Math.min(this.#delayMs * 2, RETRY_DELAY_MS_MAX);
  }

  reset(): void {
    this.#delayMs = RETRY_DELAY_MS_MIN;
  }
}
