/**
 * Sparse log segments. A hole reads as zeros without having been written, so large records reach the device once instead of twice.
 *
 * Holes are only written with direct I/O. ext4 and XFS then mark a block as written after its data has arrived, so a crash leaves
 * zeros or the new bytes. A write that failed can also be repeated, whereas ext4 may drop a repeated write through the page cache.
 */
import {
  closeSync,
  constants,
  fstatSync,
  openSync,
  readSync,
  statfsSync,
  writeSync,
} from "node:fs";
import { systemErrorCode } from "../errors.ts";

/** Direct I/O needs positions, lengths and addresses that are multiples of this. */
export const directBlockBytes = 4096;
/** A hole reserves no space, so a file is only left sparse while the disk has room for this many of its size, and for the minimum. */
const freeFilesMin = 16;
const freeBytesMin: number = 1024 * 1024 * 1024;
/** A shorter write into a hole is followed by zeros, so that the syncs of the next ones need not allocate blocks. */
const shortWriteBytes: number = 32 * 1024;
const paddingBytes: number = 256 * 1024;
const stagingBytes: number = 2 * 1024 * 1024;
/** The types of ext4 and XFS in statfs(2). */
const knownFileSystems: ReadonlySet<number> = new Set([0xef53, 0x58_46_53_42]);

let staging: Buffer | null = null;

/** V8 maps a resizable buffer by pages, which aligns it. Pages that were never used take no memory. */
function alignedBuffer(): Buffer {
  staging ??= Buffer.from(new ArrayBuffer(stagingBytes, { maxByteLength: stagingBytes }));
  return staging;
}

export function hasRoomForHoles(freeBytes: number, sizeBytes: number): boolean {
  return freeBytes >= Math.max(freeBytesMin, freeFilesMin * sizeBytes);
}

/** Whether the file, which has at least one block, may be extended to `sizeBytes` with a hole. */
export function mayBeSparse(path: string, sizeBytes: number): boolean {
  const { bavail, bsize } = statfsSync(path);
  if (!hasRoomForHoles(bavail * bsize, sizeBytes)) {
    return false;
  }
  const appender = DirectAppender.open(path, sizeBytes);
  appender?.close();
  return appender !== null;
}

/** The size of an open file that has holes; null when it has none. */
export function sizeIfSparse(descriptor: number): number | null {
  const { blocks, size } = fstatSync(descriptor);
  return blocks * 512 < size ? size : null;
}

/** Writes in whole blocks: it repeats the bytes before a write in its first block, and puts zeros behind it. */
export class DirectAppender {
  readonly #descriptor: number;
  readonly #sizeBytes: number;
  /** The start of the block in which the last write ended, at `#endBytes`. */
  readonly #lastBlock: Buffer = Buffer.alloc(directBlockBytes);
  #endBytes = 0;
  #allocatedBytes = 0;

  private constructor(descriptor: number, sizeBytes: number) {
    this.#descriptor = descriptor;
    this.#sizeBytes = sizeBytes;
  }

  /** Null when the file system or the size does not allow it. Throws the system's errors. */
  static open(path: string, sizeBytes: number): DirectAppender | null {
    const isKnown = process.platform === "linux" && knownFileSystems.has(statfsSync(path).type);
    if (!isKnown || sizeBytes % directBlockBytes !== 0) {
      return null;
    }
    let descriptor: number | null = null;
    try {
      descriptor = openSync(path, constants.O_RDWR | constants.O_DIRECT | constants.O_NOFOLLOW);
      readSync(descriptor, alignedBuffer(), 0, directBlockBytes, 0);
      return new DirectAppender(descriptor, sizeBytes);
    } catch (error) {
      if (descriptor !== null) {
        closeSync(descriptor);
      }
      if (systemErrorCode(error) === "EINVAL") {
        return null;
      }
      throw error;
    }
  }

  /** The file must have only zeros behind these bytes. After an error the same write may be repeated. */
  append(bytes: Uint8Array, position: number): void {
    const buffer = alignedBuffer();
    const endBytes = position + bytes.length;
    const paddedEnd = this.#paddedEnd(endBytes, bytes.length);
    let at = position - (position % directBlockBytes);
    if (position === this.#endBytes) {
      buffer.set(this.#lastBlock);
    } else if (readSync(this.#descriptor, buffer, 0, directBlockBytes, at) < directBlockBytes) {
      throw new RangeError(`Offset ${position} is beyond the end of the file`);
    }
    // `#lastBlock` is replaced below, so it must not be used again if a write fails.
    this.#endBytes = 0;
    for (; at < paddedEnd; at += buffer.length) {
      const length = Math.min(buffer.length, paddedEnd - at);
      const from = Math.max(at, position);
      const part = bytes.subarray(from - position, at + length - position);
      buffer.set(part, from - at);
      buffer.fill(0, from - at + part.length, length);
      const lastBlockAt = endBytes - (endBytes % directBlockBytes) - at;
      if (lastBlockAt >= 0 && lastBlockAt < length) {
        buffer.copy(this.#lastBlock, 0, lastBlockAt, lastBlockAt + directBlockBytes);
      }
      for (let done = 0; done < length;) {
        done += writeSync(this.#descriptor, buffer, done, length - done, at + done);
      }
    }
    this.#endBytes = endBytes;
    this.#allocatedBytes = Math.max(this.#allocatedBytes, paddedEnd);
  }

  close(): void {
    closeSync(this.#descriptor);
  }

  #paddedEnd(endBytes: number, lengthBytes: number): number {
    const blockEnd = Math.ceil(endBytes / directBlockBytes) * directBlockBytes;
    const isPadded = lengthBytes < shortWriteBytes && blockEnd > this.#allocatedBytes;
    return isPadded ? Math.min(this.#sizeBytes, blockEnd + paddingBytes) : blockEnd;
  }
}
