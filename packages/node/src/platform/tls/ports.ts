/** The logger, clock and file watching that certificate handling depends on, and their real implementations. */
import { runAfter } from "../os/event-loop.ts";
import type { ServerLogger } from "../logging/server-logger.ts";
import { watchPaths } from "../files/index.ts";

export interface CertificatePorts {
  readonly logger: ServerLogger;
  /** `nowMs` is Unix time. */
  readonly clock: { nowMs(): number; readonly after: typeof runAfter };
  /** Like `watchPaths`. The periodic reload covers directories that cannot be watched. */
  readonly files: { watch(paths: readonly string[], onChange: () => void): () => void };
}

export function systemCertificatePorts(logger: ServerLogger): CertificatePorts {
  const watch = (paths: readonly string[], onChange: () => void) =>
    watchPaths(paths, onChange, (directory, error) => {
      logger.debug({ directory, error }, "cannot watch a directory of certificates");
    });
  return { logger, clock: { nowMs: () => Date.now(), after: runAfter }, files: { watch } };
}
