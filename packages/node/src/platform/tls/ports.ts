/** What the certificates of a node are given from outside: a voice, time, and files. */
import type { ReadOptions } from "../files/index.ts";
import type { ServerLogger } from "../logging/server-logger.ts";

export interface CertificateClock {
  /** Unix ms. */
  nowMs(): number;
  /** Runs `run` once after `delayMs`; the returned function calls it off. */
  after(delayMs: number, run: () => void): () => void;
}

export interface ReadBytes {
  readonly bytes: Buffer;
  /** Whether every user of the machine may read it. */
  readonly isReadableByOthers: boolean;
}

export interface CertificateFiles {
  /** @throws TextFileError that speaks of the file by its `name` */
  read(path: string, options: ReadOptions): Promise<ReadBytes>;
  /** Names in a directory. @throws TextFileError that speaks of it by `name` */
  names(directory: string, name: string): Promise<readonly string[]>;
  /**
   * Calls `onChange` when something happens in a directory on the way to one of the files, links included, until the
   * returned function is called. Paths that can not be watched are left to the interval.
   */
  watch(paths: readonly string[], onChange: () => void): () => void;
}

export interface CertificatePorts {
  readonly logger: ServerLogger;
  readonly clock: CertificateClock;
  readonly files: CertificateFiles;
}
