/** The interface to a backup location, which is a folder or an S3 prefix, and the store for a local folder. */
import { syncDirectory, isThere } from "@ferrite/node/text-files";
import { randomUUID } from "node:crypto";
import { createReadStream, type Stats } from "node:fs";
import { mkdir, open, readdir, readlink, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { CliError, nullIfMissing, badArgument } from "../errors.ts";
import { pathProblem } from "../terminal/paths.ts";

const PARTIAL = ".partial";
/** Matches the temporary files of `write`. */
const PARTIAL_NAME = /\.[0-9a-f]{8}\.partial$/;
/** Matches the link target of /dev/stdout, which may resolve to a regular file. */
const DESCRIPTOR = /(?:^|\/)fd\/\d+$/;
/** The search for abandoned files reads the whole folder, which is too slow for each of many segments. */
const CLEANUP_INTERVAL_MS = 3_600_000;
/** Sync in small steps, because a large sync would stall the log of a node on the same disk. */
const SYNC_BYTES = 4 * 1024 * 1024;

export class FolderStore implements BackupStore {
  readonly showsUnverified = false;
  readonly #directory: string;
  /** Unix ms. */
  #cleanupDueMs = 0;

  constructor(directory: string) {
    this.#directory = directory;
  }

  pathOf(name: string): string {
    return join(this.#directory, name);
  }

  subfolder(name: string): BackupStore {
    return new FolderStore(this.pathOf(name));
  }

  /** A missing folder counts as empty; the first backup creates it. */
  async list(): Promise<readonly StoredFile[]> {
    if (!isThere(this.#directory)) return [];
    const entries = await readdir(this.#directory, { withFileTypes: true });
    const files = entries.filter((entry) => entry.isFile() && !entry.name.endsWith(PARTIAL));
    const found = await Promise.all(
      files.map(async ({ name }) => {
        const facts = await this.#factsOf(name);
        return facts === null ? [] : [{ name, sizeBytes: facts.size }];
      }),
    );
    return found.flat();
  }

  /** Only the owner may read the file, because it contains password hashes. */
  async write(
    name: string,
    pieces: AsyncIterable<Buffer>,
    _expectedBytes?: number,
    readBack?: ReadBack,
  ): Promise<number> {
    return await this.#write(name, pieces, readBack).catch((error: unknown) => {
      throw writeProblem(error, this.pathOf(name));
    });
  }

  async #write(name: string, pieces: AsyncIterable<Buffer>, readBack?: ReadBack): Promise<number> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    await this.#refuseSpecial(name);
    await this.#removeAbandoned();
    // The random part keeps concurrent writers of the same name apart.
    const partialName = `${name}.${randomUUID().slice(0, 8)}${PARTIAL}`;
    const partial = this.pathOf(partialName);
    let sizeBytes = 0;
    try {
      const file = await open(partial, "wx", 0o600);
      let syncedBytes = 0;
      let syncing = Promise.resolve();
      const append = async (piece: Buffer): Promise<void> => {
        await file.writeFile(piece);
        sizeBytes += piece.length;
        if (sizeBytes - syncedBytes < SYNC_BYTES) return;
        // Writing continues during a sync, but only until the next one is due.
        await syncing;
        syncing = file.datasync();
        // A failure is thrown where this promise is awaited, and must not count as unhandled until then.
        syncing.catch(() => undefined);
        syncedBytes = sizeBytes;
      };
      // The next piece is produced while the previous one is written.
      let writing = Promise.resolve();
      try {
        for await (const piece of pieces) {
          await writing;
          writing = append(piece);
          // As above, the failure is thrown by the next `await writing`.
          writing.catch(() => undefined);
        }
        await writing;
        await syncing;
        await file.sync();
      } finally {
        await Promise.allSettled([writing]);
        await Promise.allSettled([syncing]);
        await file.close();
      }
      await readBack?.(this.read(partialName));
      await rename(partial, this.pathOf(name));
    } catch (error) {
      await rm(partial, { force: true });
      throw error;
    }
    await syncDirectory(this.#directory);
    return sizeBytes;
  }

  /** @throws CliError during iteration, if the file cannot be read */
  async *read(name: string): AsyncGenerator<Buffer> {
    const path = this.pathOf(name);
    try {
      yield* createReadStream(path, { highWaterMark: 1024 * 1024 }) as AsyncIterable<Buffer>;
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (code === "ENOENT") throw new CliError("notFound", `${path} does not exist`);
      if (code === "EISDIR") throw new CliError("notFound", `${path} is a folder, not a backup`);
      const kind = code === "EIO" ? "damaged" : "refused";
      throw new CliError(kind, pathProblem(error) ?? `${path} cannot be read: ${message}`, {
        cause: error,
      });
    }
  }

  async remove(name: string): Promise<void> {
    await rm(this.pathOf(name), { force: true });
  }

  /** The final rename replaces whatever has this name, which must not be /dev/null, /dev/stdout or a pipe. */
  async #refuseSpecial(name: string): Promise<void> {
    const path = this.pathOf(name);
    const facts = await this.#factsOf(name);
    if (facts === null) return;
    // `readlink` fails if the path is not a symbolic link.
    const target = await readlink(path).catch(() => "");
    if (facts.isFile() && !DESCRIPTOR.test(target)) return;
    const fix = "name a file, or use - and redirect standard output";
    throw badArgument(`${path} is not a regular file: ${fix}`);
  }

  /** Removes temporary files that killed processes have left. */
  async #removeAbandoned(): Promise<void> {
    if (Date.now() < this.#cleanupDueMs) return;
    this.#cleanupDueMs = Date.now() + CLEANUP_INTERVAL_MS;
    for (const name of await readdir(this.#directory)) {
      if (!PARTIAL_NAME.test(name)) continue;
      const facts = await this.#factsOf(name);
      if (facts !== null && Date.now() - facts.mtimeMs > ABANDONED_MS) await this.remove(name);
    }
  }

  /** Returns null if the file has vanished, which happens because log parts and backups are written concurrently. */
  async #factsOf(name: string): Promise<Stats | null> {
    return await stat(this.pathOf(name)).catch(nullIfMissing);
  }
}

function writeProblem(error: unknown, path: string): unknown {
  const { code } = error as NodeJS.ErrnoException;
  if (code === "ENOENT") {
    const why =
      "the path contains a broken symbolic link, or its file system does not allow new files";
    return new CliError("refused", `${path} cannot be created: ${why}; choose another folder`, {
      cause: error,
    });
  }
  // Errors on an open file handle carry no path.
  const isFull = code === "ENOSPC" || code === "EDQUOT";
  return isFull ? Object.assign(error as Error, { path }) : error;
}

/** Files of an unfinished backup of this age are certainly no longer being written. */
export const ABANDONED_MS: number = 7 * 86_400_000;

export interface StoredFile {
  /** Without the folder or prefix. */
  readonly name: string;
  readonly sizeBytes: number;
}

export type ReadBack = (stored: AsyncIterable<Buffer>) => Promise<void>;

export interface BackupStore {
  /** Whether a file has its name while it is read back, and keeps it after a failure. S3 cannot rename objects. */
  readonly showsUnverified: boolean;
  /** The full path or URL of the file, as a user would type it. */
  pathOf(name: string): string;
  list(): Promise<readonly StoredFile[]>;
  /**
   * The file appears only when it is complete. Returns its size. S3 chooses its part size from `expectedBytes`.
   * A piece must not change after it is yielded. `readBack` gets the stored bytes, and its failure is that of the write.
   */
  write(
    name: string,
    pieces: AsyncIterable<Buffer>,
    expectedBytes?: number,
    readBack?: ReadBack,
  ): Promise<number>;
  read(name: string): AsyncIterable<Buffer>;
  remove(name: string): Promise<void>;
  /** Its files are not in this store's `list`. The first write creates it. */
  subfolder(name: string): BackupStore;
}
