/** Helpers for commands that run until they are interrupted. */
import type { World } from "./world.ts";

/** Aborted by SIGINT or SIGTERM. */
export function stopSignal(world: World): AbortSignal {
  const stopping = new AbortController();
  world.process.on("SIGINT", () => stopping.abort());
  world.process.on("SIGTERM", () => stopping.abort());
  return stopping.signal;
}

/** Resolves with the result of `work`, or with null as soon as `stop` is aborted. */
export async function untilStopped<T>(work: Promise<T>, stop: AbortSignal): Promise<T | null> {
  const stopped = Promise.withResolvers<null>();
  const end = (): void => stopped.resolve(null);
  if (stop.aborted) end();
  stop.addEventListener("abort", end, { once: true });
  try {
    return await Promise.race([work, stopped.promise]);
  } finally {
    // The signal lives as long as the command, so listeners would otherwise accumulate.
    stop.removeEventListener("abort", end);
  }
}

export function pause(delayMs: number, stop?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      clearTimeout(timer);
      stop?.removeEventListener("abort", done);
      resolve();
    };
    const timer = setTimeout(done, delayMs);
    stop?.addEventListener("abort", done, { once: true });
    if (stop?.aborted === true) done();
  });
}
