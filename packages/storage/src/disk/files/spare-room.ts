/**
 * Room that is kept for the day on which there is none: a node with a full disk has to be able to start, and a start writes
 * its lock and who it is. The small files that are replaced as a whole (durable-file.ts) need a block more for a moment.
 * When there is none the spare room is given up for them, and taken again at once, as far as there is any.
 */
import { shortageOf } from "../errors.ts";
import type { FileSystem } from "./file-system.ts";

/** More than these files have together. */
const spareRoomBytes: number = 64 * 1024;

function pathIn(directory: string): string {
  return `${directory}/spare-room`;
}

/** Takes what is missing of the spare room, as far as there is any. Throws the system's errors but for a shortage. */
export function keepSpareRoom(fileSystem: FileSystem, directory: string): void {
  const path = pathIn(directory);
  try {
    const handle = fileSystem.open(path, fileSystem.exists(path) ? "readWrite" : "create");
    try {
      handle.reserve(spareRoomBytes);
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

/** Carries `write` out, which has to bear being begun again; on a full disk in the spare room of `directory`. */
export function inSpareRoom<T>(fileSystem: FileSystem, directory: string, write: () => T): T {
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
    keepSpareRoom(fileSystem, directory);
  }
}
