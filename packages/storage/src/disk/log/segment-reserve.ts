/** The preallocated file of the log's next segment. */
import type { FileHandle, FileSystem } from "../files/file-system.ts";
import { segmentFileName } from "../formats/segment-format.ts";

/** The bounds on the bytes that are zero-filled and synced in one slice. Larger writes cause larger slices. */
const reserveSliceBytesMin = 512 * 1024;
export const reserveSliceBytesMax = 8 * 1024 * 1024;
export const zeros: Uint8Array = new Uint8Array(reserveSliceBytesMin);

/** Space is allocated instead of written while the recent records average at least this size. */
const largeRecordBytesMin = 256 * 1024;
/** The number of records over which their size is averaged. */
const averagedRecords = 8;

/**
 * Preallocates the next segment in slices between the log's writes, because zero-filling 64 MiB at once would delay them. The file has
 * its final name from the start, and counts as empty until it has a header.
 *
 * Zeros are written for small records, so that their syncs need not update the file's metadata. For large records that update costs less
 * than the zeros would, so their space is only allocated. Recovery reads zeros either way.
 */
export class SegmentReserve {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  #number: number;
  #averageRecordBytes = 0;
  #handle: FileHandle | null = null;
  /**
   * The length that is known to be durable. The file may be longer after a failed sync, or if an earlier process never synced. The
   * kernel reports a failed sync once and lets the next succeed without the data, and ext4 also loses later overwrites of those blocks.
   * The uncertain part is therefore truncated and written again.
   */
  reservedBytes = 0;
  /** The length of the file's start that was written, and not only allocated. */
  zeroedBytes = 0;

  constructor(fileSystem: FileSystem, directory: string, number: number) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#number = number;
  }

  get path(): string {
    return `${this.#directory}/${segmentFileName(this.#number)}`;
  }

  get hasLargeRecords(): boolean {
    return this.#averageRecordBytes >= largeRecordBytesMin;
  }

  /** Notes the size of a record that is about to be written. */
  noteRecord(sizeBytes: number): void {
    this.#averageRecordBytes += (sizeBytes - this.#averageRecordBytes) / averagedRecords;
  }

  /** Goes on with the following segment, after this one was taken and has become active. */
  advance(): void {
    this.#number += 1;
    this.reservedBytes = 0;
    this.zeroedBytes = 0;
  }

  /**
   * Durably zero-fills about `wantedBytes` more, up to `targetBytes` in total. Returns true once the target is reached.
   * Throws system errors. A retry after a full disk continues from the durable length.
   */
  step(targetBytes: number, wantedBytes: number): boolean {
    const handle = this.#open();
    const wholeBytes = Math.max(1, Math.ceil(wantedBytes / zeros.length)) * zeros.length;
    const sliceBytes = Math.min(wholeBytes, reserveSliceBytesMax);
    const sizeBytes = Math.min(targetBytes, this.reservedBytes + sliceBytes);
    if (sizeBytes > this.reservedBytes) {
      this.#cutUncertain(handle);
      if (!this.hasLargeRecords || !handle.allocate(this.reservedBytes, sizeBytes)) {
        for (let at = this.reservedBytes; at < sizeBytes; at += zeros.length) {
          handle.write(zeros.subarray(0, sizeBytes - at), at);
        }
        if (this.zeroedBytes === this.reservedBytes) this.zeroedBytes = sizeBytes;
      }
      handle.sync();
      this.reservedBytes = sizeBytes;
    }
    return this.reservedBytes >= targetBytes;
  }

  /** Passes ownership of the fully preallocated file to the caller. */
  take(): FileHandle {
    const handle = this.#open();
    if (this.#cutUncertain(handle)) {
      handle.sync();
    }
    this.#handle = null;
    return handle;
  }

  /** Truncates the file to its durable length. Returns true if it was longer. */
  #cutUncertain(handle: FileHandle): boolean {
    const isLonger = handle.sizeBytes() > this.reservedBytes;
    if (isLonger) {
      handle.truncate(this.reservedBytes);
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
      // The directory entry must be durable before the header. A segment that vanished would be data loss, not a torn write.
      this.#fileSystem.syncDirectory(this.#directory);
    } catch (error) {
      handle.close();
      throw error;
    }
    this.#handle = handle;
    return handle;
  }
}
