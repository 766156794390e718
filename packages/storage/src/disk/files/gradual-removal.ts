/**
 * Removes large files without holding up the log. A file system gives back all blocks of a file in the call that removes it, and
 * where it tells the device of each (`discard`), every sync on that device waits. So the file is kept open while its name goes, and
 * is then cut shorter in slices. For a crash nothing changes: the name goes in one step.
 *
 * A file that has another name still (a hard link) is not cut. One that can not be opened is removed at once.
 */
import { closeSync, constants, fstatSync, ftruncateSync, openSync, unlinkSync } from "node:fs";
import type { Stats } from "node:fs";
import { open, unlink } from "node:fs/promises";
import { sectorBytes } from "../formats/segment-format.ts";

/** Bytes given back at a time. */
export const removalSliceBytes: number = 4 * 1024 * 1024;

/** Through no symbolic link, and without waiting for the other end of a pipe. */
const openFlags = constants.O_WRONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

/** The first sector stays to the end: who has just opened the file to look at its keys must not take it for a plain one. */
function bytesToFree({ nlink, size }: Stats): number {
  return nlink === 0 ? Math.max(0, size - sectorBytes) : 0;
}

/** Through the thread pool; done when all room is given back. */
export async function removeGradually(path: string): Promise<void> {
  // One that can not be opened goes at once; what is wrong with it, the removal will say.
  const file = await open(path, openFlags).catch(() => null);
  try {
    await unlink(path);
    if (file === null) {
      return;
    }
    const sizeBytes = bytesToFree(await file.stat());
    for (let left = sizeBytes - removalSliceBytes; left > 0; left -= removalSliceBytes) {
      await file.truncate(sectorBytes + left);
    }
  } finally {
    await file?.close();
  }
}

/** Room that files without a name still take. */
export interface RemovedRoom {
  readonly leftBytes: number;
  /** Gives back `bytesMax` of it at most; returns how much. Throws the system's errors; then all is given back. */
  free(bytesMax: number): number;
}

/** For a thread without an event loop, which calls `free` between its writes. Holds one file: the one before goes at once. */
export class GradualRemoval implements RemovedRoom {
  #descriptor: number | null = null;
  #leftBytes = 0;

  get leftBytes(): number {
    return this.#leftBytes;
  }

  remove(path: string): void {
    this.close();
    this.#descriptor = openOrNull(path);
    try {
      unlinkSync(path);
      this.#leftBytes = this.#descriptor === null ? 0 : bytesToFree(fstatSync(this.#descriptor));
    } finally {
      if (this.#leftBytes === 0) {
        this.close();
      }
    }
  }

  free(bytesMax: number): number {
    const leftBytes = this.#leftBytes;
    if (this.#descriptor === null || leftBytes <= bytesMax) {
      this.close();
      return leftBytes;
    }
    try {
      ftruncateSync(this.#descriptor, sectorBytes + leftBytes - bytesMax);
    } catch (error) {
      this.close();
      throw error;
    }
    this.#leftBytes -= bytesMax;
    return bytesMax;
  }

  /** Gives back all that is left. */
  close(): void {
    const descriptor = this.#descriptor;
    this.#descriptor = null;
    this.#leftBytes = 0;
    if (descriptor !== null) {
      closeSync(descriptor);
    }
  }
}

/** What is wrong with the file, the removal will say. */
function openOrNull(path: string): number | null {
  try {
    return openSync(path, openFlags);
  } catch {
    return null;
  }
}
