/**
 * Handles stop signals: the first starts a graceful stop, and the second exits at once. One signal may arrive twice,
 * through the process group and forwarded by npm or a supervisor, so an immediate repeat is ignored. SIGHUP stops a
 * node only if its terminal is gone.
 */
import { SIGNAL_EXIT_CODES, type ProcessPort, type StopSignal } from "../world.ts";

/** The same signal within this time counts as a duplicate. */
export const SIGNAL_ECHO_MS = 500;

export interface StopSignals {
  /** Resolves with the first signal. */
  readonly first: Promise<StopSignal>;
  /** Removes the signal listeners. */
  release(): void;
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
  return {
    first,
    release() {
      for (const [signal, listener] of listeners) port.off(signal, listener);
    },
  };
}
