/**
 * Reserved disk space that lets a node start on a full disk. A start writes the lock and identity files, and replacing a small file
 * (durable-file.ts) briefly needs an extra block. On a full disk the reserve is released for that write, and then reclaimed as far as
 * possible.
 */
import { shortageOf } from "../errors.ts";
import type { FileSystem } from "./file-system.ts";

/** More than the total size of those small files. */
const spareSpaceBytes: number = 64 * 1024;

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
    const handle = fileSystem.open(path, fileSystem.exists(path) ? "readWrite" : "create");
    try {
      handle.reserve(spareSpaceBytes);
      handle.sync();
    } finally {
      handle.close();
    }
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
