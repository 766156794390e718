/**
 * The log's file system port. All calls are synchronous. Production runs them on the log's worker thread, and the simulator on a
 * virtual disk that can lose or tear unsynced writes.
 *
 * Recovery assumes this crash model. Synced data survives. For unsynced data, either each aligned 512-byte sector is old or new, or the
 * writes arrived in order up to some byte. A file's new length may or may not survive, and so may any directory change that
 * `syncDirectory` has not covered.
 *
 * Errors are Node.js system errors (`code` ENOSPC, EIO, ...). After a failed `sync` the data may be lost, because the kernel's handling
 * of dirty pages is undefined. The caller must never just sync again: after ENOSPC, EDQUOT, EMFILE or ENFILE (a "shortage") it
 * rewrites the data, and after any other error it stops the node.
 */
import { systemErrorCode } from "../errors.ts";
export interface FileHandle {
  /** Writes all of `bytes` at `position` (no short writes). */
  write(bytes: Uint8Array, position: number): void;
  /** Reads up to `into.length` bytes, and returns the number read. */
  read(into: Uint8Array, position: number): number;
  /** Makes written bytes durable (fdatasync). */
  sync(): void;
  /**
   * Extends the file to at least `sizeBytes` by writing zeros, so that the space is allocated for later writes. A retry after ENOSPC
   * continues where it stopped. It does not sync.
   */
  reserve(sizeBytes: number): void;
  /**
   * Makes a range read as zeros and allocates its space without writing it, extending the file if necessary. It does not sync. Returns
   * false, having changed nothing, if the file system cannot do that.
   */
  allocate(startBytes: number, endBytes: number): boolean;
  truncate(sizeBytes: number): void;
  sizeBytes(): number;
  close(): void;
}

export type OpenMode = "create" | "read" | "readWrite";

export interface FileSystem {
  /** `create` fails when the file exists; files are made with mode 0600. */
  open(path: string, mode: OpenMode): FileHandle;
  /** Returns false only if the path certainly does not exist. Throws if that is unknown, as with a bad block or denied access. */
  exists(path: string): boolean;
  /** Names in a directory, sorted. */
  list(directory: string): string[];
  /** Durably creates the directory and its parents, with mode 0700. */
  makeDirectory(directory: string): void;
  rename(from: string, to: string): void;
  remove(path: string): void;
  /** Makes creations, renames and removals in `directory` durable. */
  syncDirectory(directory: string): void;
}

/** Opens a file for the duration of `use`. Unlike `using`, it does not wrap the system error if the close fails too. */
export function withFile<T>(
  fileSystem: FileSystem,
  path: string,
  mode: OpenMode,
  use: (handle: FileHandle) => T,
): T {
  const handle = fileSystem.open(path, mode);
  try {
    return use(handle);
  } finally {
    handle.close();
  }
}

/** Reads a range, or less at the end of the file. */
export function readAt(handle: FileHandle, position: number, lengthBytes: number): Uint8Array {
  const bytes = new Uint8Array(lengthBytes);
  return bytes.subarray(0, handle.read(bytes, position));
}

/** Reads a whole file, or its first `bytesMax` bytes. */
export function readStart(fileSystem: FileSystem, path: string, bytesMax = Infinity): Uint8Array {
  return withFile(fileSystem, path, "read", (handle) =>
    readAt(handle, 0, Math.min(handle.sizeBytes(), bytesMax)),
  );
}

/** Returns null if `use` finds its file missing, as the error `codes` indicate. Throws other errors. */
export function ifThere<T>(use: () => T, codes: readonly string[] = ["ENOENT"]): T | null {
  try {
    return use();
  } catch (error) {
    if (codes.includes(systemErrorCode(error))) return null;
    throw error;
  }
}

/** Returns an empty list for a missing directory. Throws other system errors. */
export function namesIn(fileSystem: FileSystem, directory: string): string[] {
  return ifThere(() => fileSystem.list(directory)) ?? [];
}

export function directoryOf(path: string): string {
  const end = path.lastIndexOf("/");
  return end <= 0 ? "/" : path.slice(0, end);
}
