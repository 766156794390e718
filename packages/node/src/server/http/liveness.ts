/**
 * The liveness check: the event loop and the log worker respond. It never depends on a quorum, a leader or other nodes,
 * or a partition would restart the whole cluster.
 */
export interface LivenessSource {
  /** Calls back once the log worker has replied. */
  pingLogWorker(onAnswer: () => void): void;
}

/** A log worker that is silent this long counts as hung. The limit allows for a slow disk. */
export const LOG_WORKER_REPLY_MS_MAX = 10_000;

/** Resolves to null if the log worker replies in time, or else to a description of the problem. */
export function checkLiveness(source: LivenessSource, timeoutMs: number): Promise<string | null> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => {
      // After a slow command, timers run before the reply that arrived meanwhile is read.
      setImmediate(resolve, `the log worker has not responded for ${timeoutMs} ms`);
    }, timeoutMs);
    timer.unref();
    source.pingLogWorker(() => {
      clearTimeout(timer);
      resolve(null);
    });
  });
}
