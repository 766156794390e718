/** Time and turns of the event loop, for parts that also run where both are simulated. */

/** A call that is to come. */
export interface PlannedCall {
  /** Its time begins anew. */
  refresh(): void;
  /** It does not come. */
  close(): void;
}

export interface EventLoop {
  /** Of a clock that never jumps. */
  nowMs(): number;
  /** In a turn of its own: others come between. */
  soon(run: () => void): void;
  /** Does not hold the process. */
  after(delayMs: number, run: () => void): PlannedCall;
}

export const eventLoop: EventLoop = {
  nowMs: () => performance.now(),
  soon: (run) => void setImmediate(run),
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs).unref();
    return { refresh: () => void timer.refresh(), close: () => clearTimeout(timer) };
  },
};
