/** Helpers for commands that run until they are interrupted. */
import { addAbortListener } from "node:events";
import { SIGNAL_EXIT_CODES, type World, type ProcessPort, type StopSignal } from "./world.ts";

/** The same signal within this time counts as a duplicate. */
export const SIGNAL_ECHO_MS = 500;

export interface StopSignals extends Disposable {
  /** Resolves with the first signal. */
  readonly first: Promise<StopSignal>;
  /** Aborted by the first signal. */
  readonly stop: AbortSignal;
}

export interface StopSignalOptions {
  /**
   * Ctrl-C reaches all processes of a terminal at once. A supervised node ignores it, so that its parent can stop the
   * nodes in order.
   */
  readonly ignoreInterrupt: boolean;
  /** Called on SIGHUP. Returns true if it handled the signal as a reload request, and false to stop. */
  readonly onHangup?: () => boolean;
  /** Runs before the second signal ends the process. */
  readonly beforeExit?: () => void;
}

/**
 * Handles stop signals: the first starts a graceful stop, and the second exits at once. One signal may arrive twice,
 * through the process group and forwarded by npm or a supervisor, so an immediate repeat is ignored. SIGHUP stops a
 * node only if its terminal is gone.
 */
export function listenForStop(port: ProcessPort, options: StopSignalOptions): StopSignals {
  const listeners: (readonly [StopSignal, () => void])[] = [];
  let seen: { readonly signal: StopSignal; readonly atMs: number } | null = null;
  const first = new Promise<StopSignal>((resolve) => {
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
      const listener = (): void => {
        if (signal === "SIGINT" && options.ignoreInterrupt) return;
        if (signal === "SIGHUP" && options.onHangup?.() === true) return;
        const nowMs = performance.now();
        if (seen !== null) {
          if (seen.signal === signal && nowMs - seen.atMs < SIGNAL_ECHO_MS) return;
          options.beforeExit?.();
          port.exit(SIGNAL_EXIT_CODES[signal]);
        }
        seen = { signal, atMs: nowMs };
        resolve(signal);
      };
      listeners.push([signal, listener]);
      port.on(signal, listener);
    }
  });
  const stopping = new AbortController();
  void first.then(() => stopping.abort());
  return {
    first,
    stop: stopping.signal,
    [Symbol.dispose]() {
      for (const [signal, listener] of listeners) port.off(signal, listener);
    },
  };
}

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
  if (stop.aborted) stopped.resolve(null);
  // The signal lives as long as the command, so listeners would otherwise accumulate.
  using _listener = addAbortListener(stop, () => stopped.resolve(null));
  return await Promise.race([work, stopped.promise]);
}

export async function pause(delayMs: number, stop?: AbortSignal): Promise<void> {
  const late = Promise.withResolvers<void>();
  const timer = setTimeout(late.resolve, delayMs);
  await (stop === undefined ? late.promise : untilStopped(late.promise, stop));
  clearTimeout(timer);
}

/** Returns a function that runs each piece of work after the one before it has ended. */
export function inTurns(): <T>(work: () => Promise<T>) => Promise<T> {
  let turn: Promise<unknown> = Promise.resolve();
  return (work) => {
    const done = turn.then(work);
    // The caller receives the error. The next piece only waits for its turn.
    turn = done.catch(() => undefined);
    return done;
  };
}
