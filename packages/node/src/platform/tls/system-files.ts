/** Implements ports.ts with the real file system and clock. */
import { readDirectory, readFileBytes, watchPaths } from "../files/index.ts";
import type { CertificateClock, CertificateFiles, CertificatePorts } from "./ports.ts";
import type { ServerLogger } from "../logging/server-logger.ts";

const READABLE_BY_OTHERS = 0o004;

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
    read: async (path, options) => {
      const { bytes, mode } = await readFileBytes(path, options);
      return { bytes, isReadableByOthers: (mode & READABLE_BY_OTHERS) !== 0 };
    },
    names: readDirectory,
    // The periodic reload covers directories that cannot be watched.
    watch: (paths, onChange) =>
      watchPaths(paths, onChange, (directory, error) => {
        logger.debug({ directory, error }, "cannot watch a directory of certificates");
      }),
  };
  return { logger, clock: systemCertificateClock, files };
}
