/**
 * The audit log's file system interface. It is asynchronous, so that a slow disk delays records but never commands.
 * Tests replace it to simulate a full disk.
 */
import { constants } from "node:fs";
import { chmod, lstat, open, readdir, stat, unlink, type FileHandle } from "node:fs/promises";
import { makeDirectory, syncDirectory } from "../../../platform/files/index.ts";
import { AuditError } from "../errors.ts";

/** Tests supply other implementations of these two classes. */
export type AuditFile = Pick<DiskAuditFile, keyof DiskAuditFile>;
export type AuditFileSystem = Pick<DiskAuditFileSystem, keyof DiskAuditFileSystem>;

const FILE_MODE = 0o600;
const DIRECTORY_MODE = 0o700;

const OPEN_FLAGS = {
  create: constants.O_RDWR | constants.O_CREAT | constants.O_EXCL,
  read: constants.O_RDONLY,
  readWrite: constants.O_RDWR,
} as const;

export class DiskAuditFileSystem {
  /** Creates the directory with mode 0700. @throws AuditError unsafePath if it is a link or has another owner */
  async prepareDirectory(directory: string): Promise<void> {
    await makeDirectory(directory);
    const stats = await lstat(directory);
    if (!stats.isDirectory()) {
      throw new AuditError("unsafePath", `${directory} is a link or a file, not a directory`);
    }
    checkOwner(stats.uid, directory);
    if ((stats.mode & 0o077) !== 0) await chmod(directory, DIRECTORY_MODE);
  }

  async list(directory: string): Promise<string[]> {
    return await readdir(directory);
  }

  /** `create` fails when the file exists (mode 0600). Links are never followed. */
  async open(path: string, mode: "create" | "read" | "readWrite"): Promise<AuditFile> {
    let handle: FileHandle;
    try {
      handle = await open(path, OPEN_FLAGS[mode] | constants.O_NOFOLLOW, FILE_MODE);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ELOOP") throw error;
      const text = `${path} is a symbolic link, which the audit log does not follow`;
      throw new AuditError("unsafePath", text, { cause: error });
    }
    try {
      const stats = await handle.stat();
      if (!stats.isFile()) throw new AuditError("unsafePath", `${path} is not a file`);
      if (mode !== "read") {
        checkOwner(stats.uid, path);
        if ((stats.mode & 0o077) !== 0) await handle.chmod(FILE_MODE);
      }
      return new DiskAuditFile(path, handle);
    } catch (error) {
      await handle.close();
      throw error;
    }
  }

  async remove(path: string): Promise<void> {
    await unlink(path);
  }

  async syncDirectory(directory: string): Promise<void> {
    await syncDirectory(directory);
  }
}

function checkOwner(owner: number, path: string): void {
  const own = process.geteuid?.();
  if (own === undefined || owner === own) return;
  throw new AuditError(
    "unsafePath",
    `${path} belongs to user ${owner}, not to the node's (${own})`,
  );
}

class DiskAuditFile {
  readonly path: string;
  readonly #handle: FileHandle;

  constructor(path: string, handle: FileHandle) {
    this.path = path;
    this.#handle = handle;
  }

  /** Writes all of `bytes` at `position`, or rejects; part of them may then be there. */
  async write(bytes: Uint8Array, position: number): Promise<void> {
    // A write may be short, for example on a nearly full disk. Continue until it completes or fails.
    let done = 0;
    while (done < bytes.length) {
      done += (await this.#handle.write(bytes, done, null, position + done)).bytesWritten;
    }
  }

  /** Reads up to `into.length` bytes; resolves with how many were there. */
  async read(into: Uint8Array, position: number): Promise<number> {
    let done = 0;
    while (done < into.length) {
      const { bytesRead } = await this.#handle.read(into.subarray(done), {
        position: position + done,
      });
      if (bytesRead === 0) break;
      done += bytesRead;
    }
    return done;
  }

  async sync(): Promise<void> {
    await this.#handle.datasync();
  }

  async truncate(sizeBytes: number): Promise<void> {
    await this.#handle.truncate(sizeBytes);
  }

  async sizeBytes(): Promise<number> {
    return (await this.#handle.stat()).size;
  }

  /** Whether the path still refers to this file, which another process may have removed or replaced. */
  async isInPlace(): Promise<boolean> {
    const own = await this.#handle.stat();
    try {
      const named = await stat(this.path);
      return named.ino === own.ino && named.dev === own.dev;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
      throw error;
    }
  }

  async close(): Promise<void> {
    await this.#handle.close();
  }
}
