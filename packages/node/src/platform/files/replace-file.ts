/** Writing a file that must be there whole or not at all, without stopping the event loop for the disk. */
import { randomBytes } from "node:crypto";
import { lstat, open, rename, rm, type FileHandle } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { makeDirectory, syncDirectory } from "./make-directory.ts";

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

/** After which the old contents are there. */
export class FileNotWrittenError extends Error {
  readonly code = "FILE_NOT_WRITTEN";
  /** "this user may not write there". */
  readonly reason: string;

  constructor(path: string, reason: string, options?: ErrorOptions) {
    super(`${path} is not written: ${reason}`, options);
    this.name = "FileNotWrittenError";
    this.reason = reason;
  }
}

/** Whose the new file is, and what others may do with it. */
export interface FileRights {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

/**
 * Puts `bytes` at `path`, for this user alone unless `rights` say otherwise: a temporary file beside it, fsync, rename,
 * fsync of the directory. The directory is made when there is none. After an error, or a crash, the old contents are there.
 * @throws FileNotWrittenError
 */
export async function replaceFile(
  path: string,
  bytes: Uint8Array,
  rights: FileRights | null = null,
): Promise<void> {
  const directory = dirname(path);
  // Nobody else uses this name: two programs that write at once do not mix their bytes.
  const suffix = randomBytes(6).toString("hex");
  const temporaryPath = join(directory, `.${basename(path)}.${suffix}.tmp`);
  try {
    await makeDirectory(directory);
    await refuseLink(path);
    await writeNew(temporaryPath, bytes, rights);
    await rename(temporaryPath, path);
    await syncDirectory(directory);
  } catch (error) {
    // What went wrong before is what is told; a disk that refuses the removal, too, adds nothing to it.
    await rm(temporaryPath, { force: true }).catch(() => undefined);
    if (error instanceof FileNotWrittenError) throw error;
    const { code = "", message } = error as NodeJS.ErrnoException;
    throw new FileNotWrittenError(path, SYSTEM_REASONS[code] ?? message, { cause: error });
  }
}

/** The rename would put the file in the link's place, and what it points to would be out of date from then on. */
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
  const handle = await open(path, "wx", FILE_MODE);
  try {
    if (rights !== null) await give(handle, rights);
    await handle.writeFile(bytes);
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Before there is anything in it. The mode comes last: giving a file away takes bits of it. */
async function give(handle: FileHandle, { mode, uid, gid }: FileRights): Promise<void> {
  const stats = await handle.stat();
  if (stats.uid !== uid || stats.gid !== gid) await handle.chown(uid, gid);
  await handle.chmod(mode & 0o7777);
}
