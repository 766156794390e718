/**
 * What comes again and again at no exact time comes at full intervals of the running clock, so that an idle process wakes up
 * once for all of it. Waking up costs more than most of what is then done.
 */

// The real ones, also where a program's test has made up a clock meanwhile: other nodes of the process wait for the same timer.
import { clearTimeout, setTimeout } from "node:timers";

/** Until the next full interval; when this one was only just missed or is about to come, until the one behind it. */
export function msToSharedWake(intervalMs: number, runningMs: number): number {
  return (Math.round(runningMs / intervalMs) + 1) * intervalMs - runningMs;
}

/** What is called at one interval is called by one timer: several would not ring at the same moment, however they were set. */
const wakes = new Map<number, SharedWake>();

/** Calls `run` about every `intervalMs`; the returned function ends it. Does not keep the process alive. */
export function everyInterval(intervalMs: number, run: () => void): () => void {
  // Its own, so that the same function can be there twice.
  const call = (): void => run();
  const wake = wakes.get(intervalMs) ?? new SharedWake(intervalMs);
  wakes.set(intervalMs, wake);
  wake.runs.add(call);
  return () => {
    wake.runs.delete(call);
    if (wake.runs.size > 0 || wakes.get(intervalMs) !== wake) return;
    wake.end();
    wakes.delete(intervalMs);
  };
}

class SharedWake {
  readonly runs = new Set<() => void>();
  readonly #intervalMs: number;
  #timer: NodeJS.Timeout;

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
    this.#timer = this.#plan();
  }

  end(): void {
    clearTimeout(this.#timer);
  }

  #plan(): NodeJS.Timeout {
    const waitMs = msToSharedWake(this.#intervalMs, performance.now());
    return setTimeout(() => this.#ring(), waitMs).unref();
  }

  #ring(): void {
    this.#timer = this.#plan();
    for (const run of this.runs) run();
  }
}
