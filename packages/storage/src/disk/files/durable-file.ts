/** Atomic, durable replacement of small files, such as the one with the node's identity. */
import { directoryOf, withFile, type FileSystem } from "./file-system.ts";
import { shortageOf } from "../errors.ts";

/**
 * Replaces the file at `path` by writing a temporary file, then fsync, rename and directory fsync. A crash leaves either the old or the
 * new contents. Throws system errors; one before the rename leaves the old contents.
 */
export function writeFileDurably(fileSystem: FileSystem, path: string, bytes: Uint8Array): void {
  const directory = directoryOf(path);
  const temporaryPath = `${path}.tmp`;
  withSpareSpace(fileSystem, directory, () => {
    if (fileSystem.exists(temporaryPath)) fileSystem.remove(temporaryPath);
    withFile(fileSystem, temporaryPath, "create", (handle) => {
      handle.write(bytes, 0);
      handle.sync();
    });
  });
  fileSystem.rename(temporaryPath, path);
  fileSystem.syncDirectory(directory);
}

/*
 * Reserved disk space that lets a node start on a full disk. A start writes the lock and identity files, and replacing a small file
 * (durable-file.ts) briefly needs an extra block. On a full disk the reserve is released for that write, and then reclaimed as far as
 * possible.
 */

/** More than the total size of those small files. */
const spareSpaceBytes = 64 * 1024;

function pathIn(directory: string): string {
  return `${directory}/spare-room`;
}

/**
 * Refills the reserve as far as free space allows. Throws system errors, except for a lack of disk space or file
 * descriptors.
 */
export function reserveSpareSpace(fileSystem: FileSystem, directory: string): void {
  const path = pathIn(directory);
  try {
    withFile(fileSystem, path, fileSystem.exists(path) ? "readWrite" : "create", (handle) => {
      handle.reserve(spareSpaceBytes);
      handle.sync();
    });
  } catch (error) {
    if (shortageOf(error) === null) {
      throw error;
    }
  }
}

/** Runs `write`. If the disk is full, releases the reserve of `directory` and runs it again, so `write` must be safe to repeat. */
export function withSpareSpace<T>(fileSystem: FileSystem, directory: string, write: () => T): T {
  try {
    return write();
  } catch (error) {
    if (shortageOf(error) !== "room" || !fileSystem.exists(pathIn(directory))) {
      throw error;
    }
  }
  fileSystem.remove(pathIn(directory));
  try {
    return write();
  } finally {
    reserveSpareSpace(fileSystem, directory);
  }
}
