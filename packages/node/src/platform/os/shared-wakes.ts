/**
 * Aligns periodic work to multiples of its interval, so that an idle process wakes up once for all of it. Waking up
 * costs more than most of that work.
 */

// The real timers, even if an embedding program's test installs fake ones, because all nodes of the process share them.
import { clearTimeout, setTimeout } from "node:timers";

/** The time until the next multiple of the interval that is at least half an interval away. */
export function msToSharedWake(intervalMs: number, runningMs: number): number {
  return (Math.round(runningMs / intervalMs) + 1) * intervalMs - runningMs;
}

/** One timer per interval, because separate timers would never fire at exactly the same moment. */
const wakes = new Map<number, { readonly runs: Set<() => void>; timer: NodeJS.Timeout }>();

/** Calls `run` about every `intervalMs` until the returned function is called. Does not keep the process alive. */
export function everyInterval(intervalMs: number, run: () => void): () => void {
  // A new closure lets the same function be registered twice.
  const call = (): void => run();
  const wake = wakes.getOrInsertComputed(intervalMs, () => ({
    runs: new Set(),
    timer: planWake(intervalMs),
  }));
  wake.runs.add(call);
  return () => {
    wake.runs.delete(call);
    if (wake.runs.size > 0 || wakes.get(intervalMs) !== wake) return;
    clearTimeout(wake.timer);
    wakes.delete(intervalMs);
  };
}

function planWake(intervalMs: number): NodeJS.Timeout {
  const ring = (): void => {
    const wake = wakes.get(intervalMs)!;
    wake.timer = planWake(intervalMs);
    for (const run of wake.runs) run();
  };
  return setTimeout(ring, msToSharedWake(intervalMs, performance.now())).unref();
}
