/** The logger, clock and file watching that certificate handling depends on, and their real implementations. */
import type { ServerLogger } from "../logging/server-logger.ts";
import { watchPaths } from "../files/index.ts";

/** Its timers do not keep the process alive. */
const systemCertificateClock: CertificateClock = {
  nowMs: () => Date.now(),
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs);
    timer.unref();
    return () => clearTimeout(timer);
  },
};

export function systemCertificatePorts(logger: ServerLogger): CertificatePorts {
  const files: CertificateFiles = {
    // The periodic reload covers directories that cannot be watched.
    watch: (paths, onChange) =>
      watchPaths(paths, onChange, (directory, error) => {
        logger.debug({ directory, error }, "cannot watch a directory of certificates");
      }),
  };
  return { logger, clock: systemCertificateClock, files };
}

export interface CertificateClock {
  /** Unix ms. */
  nowMs(): number;
  /** Runs `run` once after `delayMs`. Returns a function that cancels it. */
  after(delayMs: number, run: () => void): () => void;
}

export interface CertificateFiles {
  /**
   * Calls `onChange` when a file, or a link on the way to it, may have changed. Returns a function that stops watching.
   * The periodic reload covers paths that cannot be watched.
   */
  watch(paths: readonly string[], onChange: () => void): () => void;
}

export interface CertificatePorts {
  readonly logger: ServerLogger;
  readonly clock: CertificateClock;
  readonly files: CertificateFiles;
}
