/** An interface to the clock and the event loop, for components that also run in the simulator. */

/** A pending timer. */
export interface LoopTimer {
  /** Restarts the delay. */
  refresh(): void;
  /** Cancels the timer. */
  close(): void;
}

export interface EventLoop {
  /** A monotonic time. */
  nowMs(): number;
  /** Runs in a later iteration of the event loop. */
  soon(run: () => void): void;
  /** The timer does not keep the process alive. */
  after(delayMs: number, run: () => void): LoopTimer;
}

export const eventLoop: EventLoop = {
  nowMs: () => performance.now(),
  soon: (run) => void setImmediate(run),
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs).unref();
    return { refresh: () => void timer.refresh(), close: () => clearTimeout(timer) };
  },
};

/** Runs `run` once and returns a function that cancels it. The timer does not keep the process alive. */
export function runAfter(delayMs: number, run: () => void): () => void {
  const timer = setTimeout(run, delayMs).unref();
  return () => clearTimeout(timer);
}
