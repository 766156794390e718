/**
 * Reserves the next segment ahead of need, in slices between the log's writes: filling 64 MiB with zeros at once would
 * hold up every write behind it. The file has its final name from the start; without a header it holds nothing.
 *
 * Old segments are not reused: their bytes would have to be overwritten with durable zeros first (a torn write is
 * recognised by the zeros it left), which is all the work there is.
 */
import type { FileHandle, FileSystem } from "../files/file-system.ts";
import { segmentFileName } from "../formats/segment-format.ts";

/** Bytes filled with zeros and synced at a time: between small writes, and where large ones need more. */
const reserveSliceBytesMin = 512 * 1024;
export const reserveSliceBytesMax: number = 8 * 1024 * 1024;
const zeros: Uint8Array = new Uint8Array(reserveSliceBytesMin);

export class SegmentReserve {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #number: number;
  #handle: FileHandle | null = null;
  /**
   * So far the file is certainly on the disk. Its length says less: it may be that of a sync that failed, or that a process
   * before this one did not make. The system tells of a failed sync once and lets the next one pass without the bytes, and
   * ext4 loses also what is written over them later: what is not certain is cut off and made anew.
   */
  #reservedBytes = 0;

  constructor(fileSystem: FileSystem, directory: string, number: number) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#number = number;
  }

  get reservedBytes(): number {
    return this.#reservedBytes;
  }

  get path(): string {
    return `${this.#directory}/${segmentFileName(this.#number)}`;
  }

  /**
   * Makes one slice more of the file zeros, durably: about `wantedBytes`, and up to `targetBytes` in all. True when it has that many.
   *
   * Throws the system's errors; after a shortage it may be called again, and goes on behind what is certain.
   */
  step(targetBytes: number, wantedBytes: number): boolean {
    const handle = this.#open();
    const wholeBytes = Math.max(1, Math.ceil(wantedBytes / zeros.length)) * zeros.length;
    const sliceBytes = Math.min(wholeBytes, reserveSliceBytesMax);
    const sizeBytes = Math.min(targetBytes, this.#reservedBytes + sliceBytes);
    if (sizeBytes > this.#reservedBytes) {
      this.#cutUncertain(handle);
      for (let at = this.#reservedBytes; at < sizeBytes; at += zeros.length) {
        handle.write(zeros.subarray(0, sizeBytes - at), at);
      }
      handle.sync();
      this.#reservedBytes = sizeBytes;
    }
    return this.#reservedBytes >= targetBytes;
  }

  /** Hands the completely reserved file over. */
  take(): FileHandle {
    const handle = this.#open();
    if (this.#cutUncertain(handle)) {
      handle.sync();
    }
    this.#handle = null;
    return handle;
  }

  /** Whether there was anything to cut. */
  #cutUncertain(handle: FileHandle): boolean {
    const isLonger = handle.sizeBytes() > this.#reservedBytes;
    if (isLonger) {
      handle.truncate(this.#reservedBytes);
    }
    return isLonger;
  }

  close(): void {
    this.#handle?.close();
    this.#handle = null;
  }

  #open(): FileHandle {
    if (this.#handle !== null) {
      return this.#handle;
    }
    const exists = this.#fileSystem.exists(this.path);
    const handle = this.#fileSystem.open(this.path, exists ? "readWrite" : "create");
    try {
      // Its name must be durable before its header is: a segment that vanishes would be a loss, not a torn write.
      this.#fileSystem.syncDirectory(this.#directory);
    } catch (error) {
      handle.close();
      throw error;
    }
    this.#handle = handle;
    return handle;
  }
}
