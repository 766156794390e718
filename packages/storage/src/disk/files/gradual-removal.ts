/**
 * Removes large files without stalling the log. Unlinking frees all of a file's blocks at once, and with the `discard` mount option
 * every sync on the device waits for that. The file is therefore unlinked while open, and then truncated in slices. The unlink is still
 * atomic, so crash behaviour is unchanged.
 *
 * A file with another hard link is not truncated. A file that cannot be opened is removed at once.
 */
import * as fs from "node:fs";
import { open, unlink } from "node:fs/promises";
import { sectorBytes } from "../formats/file-header.ts";

/** The bytes freed per truncation. */
export const removalSliceBytes = 4 * 1024 * 1024;

/** Does not follow symbolic links, and does not block on a FIFO. */
const openFlags = fs.constants.O_WRONLY | fs.constants.O_NOFOLLOW | fs.constants.O_NONBLOCK;

/** Keeps the first sector, so that a reader that has just opened the file to check its keys does not see it as unencrypted. */
function bytesToFree({ nlink, size }: fs.Stats): number {
  return nlink === 0 ? Math.max(0, size - sectorBytes) : 0;
}

/** Uses the thread pool, and resolves when all space is freed. */
export async function removeGradually(path: string): Promise<void> {
  // A file that cannot be opened is unlinked directly, which reports any real problem.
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

/** Disk space that unlinked files still occupy. */
export interface UnlinkedSpace {
  readonly leftBytes: number;
  /** Frees at most `bytesMax` and returns the amount freed. On a system error, it frees everything and throws. */
  free(bytesMax: number): number;
}

/** For a thread without an event loop, which calls `free` between writes. Removing a second file frees the rest of the first at once. */
export class GradualRemoval implements UnlinkedSpace {
  #descriptor: number | null = null;
  #leftBytes = 0;

  get leftBytes(): number {
    return this.#leftBytes;
  }

  remove(path: string): void {
    this.close();
    this.#descriptor = openOrNull(path);
    try {
      fs.unlinkSync(path);
      this.#leftBytes = this.#descriptor === null ? 0 : bytesToFree(fs.fstatSync(this.#descriptor));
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
      fs.ftruncateSync(this.#descriptor, sectorBytes + leftBytes - bytesMax);
    } catch (error) {
      this.close();
      throw error;
    }
    this.#leftBytes -= bytesMax;
    return bytesMax;
  }

  /** Frees all remaining space. */
  close(): void {
    const descriptor = this.#descriptor;
    this.#descriptor = null;
    this.#leftBytes = 0;
    if (descriptor !== null) {
      fs.closeSync(descriptor);
    }
  }
}

/** Ignores errors, because the unlink reports any real problem. */
function openOrNull(path: string): number | null {
  try {
    return fs.openSync(path, openFlags);
  } catch {
    return null;
  }
}
