/** The logger, clock and file access that certificate handling depends on. */
import type { ReadOptions } from "../files/index.ts";
import type { ServerLogger } from "../logging/server-logger.ts";

export interface CertificateClock {
  /** Unix ms. */
  nowMs(): number;
  /** Runs `run` once after `delayMs`. Returns a function that cancels it. */
  after(delayMs: number, run: () => void): () => void;
}

export interface ReadBytes {
  readonly bytes: Buffer;
  /** Whether every user of the machine may read it. */
  readonly isReadableByOthers: boolean;
}

export interface CertificateFiles {
  /** @throws TextFileError that calls the file `options.name` */
  read(path: string, options: ReadOptions): Promise<ReadBytes>;
  /** Lists a directory. @throws TextFileError that calls it `name` */
  names(directory: string, name: string): Promise<readonly string[]>;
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
