/** Measures background work (key removal and log syncs) for the LATENCY command. */
import type { LogWriter } from "@ferrite/storage";

export type DelayListener = (cause: string, tookMs: number) => void;

export class Delays {
  listener: DelayListener = () => undefined;
  #removing: { readonly cause: string; readonly sinceMs: number } | null = null;

  /** Called with the cause when key removal starts, and with null when it ends (see ApplyListener). */
  removing(cause: string | null): void {
    const nowMs = performance.now();
    if (this.#removing !== null) {
      this.listener(this.#removing.cause, nowMs - this.#removing.sinceMs);
    }
    this.#removing = cause === null ? null : { cause, sinceMs: nowMs };
  }

  /** Wraps the log writer to report how long each write takes to become durable. */
  ofLog(log: LogWriter): LogWriter {
    return {
      submit: (write, onDurable) => {
        const sinceMs = performance.now();
        log.submit(write, () => {
          this.listener("log-sync", performance.now() - sinceMs);
          onDurable();
        });
      },
      keepVote: (vote, onKept) => log.keepVote(vote, onKept),
      reset: (position, onDurable) => log.reset(position, onDurable),
      compact: (index) => log.compact(index),
      close: (onClosed) => log.close(onClosed),
    };
  }
}
