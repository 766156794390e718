/** Replaces files atomically and creates directories durably, without blocking the event loop. */
import { randomBytes } from "node:crypto";
import { lstat, open, rename, rm, mkdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";

/* Creates directories durably, so that a crash cannot lose them together with the files synced inside. */

const DIRECTORY_MODE = 0o700;

/**
 * Also creates the parents. Node's `recursive` option loops forever if mkdir reports ENOENT inside an existing
 * directory.
 */
export async function makeDirectory(path: string): Promise<void> {
  try {
    await makeOneDirectory(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT" || dirname(path) === path) throw error;
    await makeDirectory(dirname(path));
    await makeOneDirectory(path);
  }
}

async function makeOneDirectory(path: string): Promise<void> {
  try {
    await mkdir(path, { mode: DIRECTORY_MODE });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return;
    throw error;
  }
  await syncDirectory(dirname(path));
}

/** Makes creations, renames and removals in a directory durable. */
export async function syncDirectory(path: string): Promise<void> {
  await using handle = await open(path, "r");
  await handle.sync();
}

const FILE_MODE = 0o600;
const IS_LINK =
  "it is a symbolic link; change what it leads to (in Kubernetes, the Secret or ConfigMap that is mounted there)";
const SYSTEM_REASONS: Readonly<Record<string, string>> = {
  EROFS: "the file system is read-only",
  ENOSPC: "the disk is full",
  EDQUOT: "this user's disk quota is exceeded",
  EACCES: "this user may not write there",
  EPERM: "this user may not write there",
  ENOTDIR: "a part of its path is not a directory",
  EISDIR: "it is a directory",
};

/** The old contents are still in place after this error. */
export class FileNotWrittenError extends Error {
  readonly code = "FILE_NOT_WRITTEN";
  /** For example, "this user may not write there". */
  readonly reason: string;

  constructor(path: string, reason: string, options?: ErrorOptions) {
    super(`${path} is not written: ${reason}`, options);
    this.name = "FileNotWrittenError";
    this.reason = reason;
  }
}

/** The owner and mode of the new file. */
export interface FileRights {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

/**
 * Writes a temporary file, syncs it, renames it to `path` and syncs the directory, which is created if needed. The mode
 * is 0600 unless `rights` is given. An error or a crash never leaves a partial file. @throws FileNotWrittenError
 */
export async function replaceFile(
  path: string,
  bytes: Uint8Array,
  rights: FileRights | null = null,
): Promise<void> {
  const directory = dirname(path);
  // A unique name keeps concurrent writers from mixing their bytes.
  const suffix = randomBytes(6).toString("hex");
  const temporaryPath = join(directory, `.${basename(path)}.${suffix}.tmp`);
  try {
    await makeDirectory(directory);
    await refuseLink(path);
    await writeNew(temporaryPath, bytes, rights);
    await rename(temporaryPath, path);
    await syncDirectory(directory);
  } catch (error) {
    // Report the original error even if the cleanup fails too.
    await rm(temporaryPath, { force: true }).catch(() => undefined);
    if (error instanceof FileNotWrittenError) throw error;
    const { code = "", message } = error as NodeJS.ErrnoException;
    throw new FileNotWrittenError(path, SYSTEM_REASONS[code] ?? message, { cause: error });
  }
}

/** The rename would replace the link itself and leave its target out of date. */
async function refuseLink(path: string): Promise<void> {
  const stats = await lstat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return null;
    throw error;
  });
  if (stats?.isSymbolicLink() === true) {
    throw new FileNotWrittenError(path, IS_LINK);
  }
}

async function writeNew(path: string, bytes: Uint8Array, rights: FileRights | null): Promise<void> {
  await using handle = await open(path, "wx", FILE_MODE);
  if (rights !== null) {
    // The file is still empty. The mode is set last, because chown clears some of its bits.
    const { uid, gid } = await handle.stat();
    if (uid !== rights.uid || gid !== rights.gid) await handle.chown(rights.uid, rights.gid);
    await handle.chmod(rights.mode & 0o7777);
  }
  await handle.writeFile(bytes);
  await handle.sync();
}
