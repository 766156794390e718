/** The interface to the files of cold values. Each holds one sealed segment and never changes, except for its wrapped key. */
import type { ColdSegment } from "../keyspace/cold/cold-segments.ts";

export interface SegmentRange {
  readonly segment: ColdSegment;
  readonly offsetBytes: number;
  readonly lengthBytes: number;
  /** Without encryption, the range is read even if the file's header is corrupt. */
  readonly ignoresHeader?: boolean;
}

/**
 * A file's name holds all three fields of its `ColdSegment`, so a file with other contents never passes for it. Reads
 * return plaintext in a Buffer of its own. They authenticate encrypted blocks, but checksums are the caller's to verify.
 */
export interface ColdStore {
  /** The segments that have a durable file. It does no I/O. */
  list(): readonly ColdSegment[];
  /** The total size of their files. */
  readonly sizeBytes: number;
  has(segment: ColdSegment): boolean;
  /** Lists the directory, and drops the segments whose files another program has deleted. An open descriptor would hide that. */
  dropVanished(done: (error: Error | null, vanished: readonly ColdSegment[]) => void): void;
  /** Publishes the file atomically and durably, replacing any earlier one. After an error, nothing of it remains. */
  write(segment: ColdSegment, bytes: Buffer, done: (error: Error | null) => void): void;
  /** `done` is never called before this returns. A missing, truncated or tampered file is an error. */
  read(range: SegmentRange, done: (error: Error | null, bytes: Buffer) => void): void;
  /** `has` is false at once. Reads that have begun finish or fail. */
  remove(segment: ColdSegment, done: (error: Error | null) => void): void;
  /** Like `read` and `write`, but they block and throw. */
  readSync(range: SegmentRange): Buffer;
  writeSync(segment: ColdSegment, bytes: Buffer): void;
  /** Closes the files that are held open for reading. */
  close(): void;
}
