/** The replica's interface to the disk. It uses callbacks instead of promises, so that the simulator decides when each one runs. */
import type { AtRestKeys } from "./encryption/file-envelope.ts";
import type { Shortage } from "./errors.ts";
import type { FileOwner } from "./formats/file-header.ts";
import type { Entry, HardState, Index, LogPosition, SnapshotMeta, Term } from "@ferrite/raft";
import type { ColdSegment } from "../keyspace/cold/cold-segments.ts";

export type Vote = Pick<HardState, "term" | "vote">;

/** Everything that one Ready needs to persist. */
export interface LogWrite {
  readonly hardState: HardState | null;
  /** Appended in order. If they overlap the log, it is first truncated from their first index. */
  readonly entries: readonly Entry[];
}

/**
 * The log and the hard state on disk. Writes are made durable in the order they are submitted, several at a time
 * (group commit). After `onFailure` was called nothing more becomes durable: the node must stop.
 */
export interface LogWriter {
  /** `onDurable` is called once the entries and the hard state are on disk, and never before the callback of an earlier write. */
  submit(write: LogWrite, onDurable: () => void): void;
  /**
   * Persists the term and vote of a submitted write in the vote file, even while the log waits for disk space, so that a node with a
   * full disk can vote. `onKept` is never called if there is no vote file or the log fails.
   */
  keepVote(vote: Vote, onKept: () => void): void;
  /** Allows the removal of segments that hold only entries up to `index`, which a durable snapshot must cover. */
  compact(index: Index): void;
  /** Discards the log and restarts it after a received snapshot. Runs in order with `submit`. */
  reset(position: { readonly index: Index; readonly term: Term }, onDurable: () => void): void;
  /** Writes what was submitted, then closes. */
  close(onClosed: () => void): void;
}

/** A log whose files may be encrypted. Once the log has failed both calls do nothing. */
export interface KeyedLogWriter extends LogWriter {
  /**
   * Encrypts with `keys` every segment that starts after the writes submitted so far. The active segment keeps its key until it is full
   * or `roll` is called; an unencrypted one is closed at the next write. Throws `limitExceeded` for an invalid key.
   */
  useKeys(keys: AtRestKeys): void;
  /**
   * Starts a new segment, and with it a new data key, once its space is preallocated. Writes continue meanwhile. The segment uses the
   * keys of the last `useKeys`. `onRolled` is called when it has started, and never if the log closes or fails first.
   */
  roll(onRolled: () => void): void;
}

export interface LogWriterEvents {
  /**
   * A write or fdatasync failed for a reason other than a shortage of disk space or file descriptors. The failure is
   * permanent.
   */
  onFailure(error: Error): void;
  /**
   * Reports the resource that the next segment lacks, or null once the shortage is over. The report comes early, while the active
   * segment can still take a few writes. Later writes wait in order, and nothing is lost.
   */
  onSpace(lacks: Shortage | null): void;
}

/** Returns the term that the entry at `index` must have, or null if the entry is not wanted yet or at all. */
export type TermLookup = (index: Index) => Term | null;

/** An empty result means that the entries are not on disk, or `error` says why they are unreadable. The cursor is then unusable. */
export type EntriesRead = (error: Error | null, entries: readonly Entry[]) => void;

/** Iterates over stored entries, one read at a time. It need not be closed. */
export interface LogCursor {
  readonly nextIndex: Index;
  /** Reads the next entries with up to `bytesMax` of data, or a single larger one. `done` may be called before this returns. */
  read(bytesMax: number, done: EntriesRead): void;
}

/**
 * Committed entries after the snapshot that recovery verified but left on disk to save memory (`LogOptions.heldBytes`).
 * A cursor can read them.
 */
export interface LeftEntries {
  /** The last position of each of their terms, in order. */
  readonly ends: readonly LogPosition[];
  readonly sizeBytes: number;
}

export interface RecoveredLog {
  /** Null on a new disk. */
  readonly hardState: HardState | null;
  readonly left?: LeftEntries;
  /** The entries after `left`, the newest snapshot or the start of the log, oldest first and without gaps. */
  readonly entries: readonly Entry[];
  /** The size of the torn tail that was discarded: an incomplete last write, which was never acknowledged. */
  readonly tornTailBytes: number;
}

export type SnapshotRange = { readonly offsetBytes: number; readonly lengthBytes: number };

/** Writes one snapshot, taken locally or received from the leader. Calls are carried out in order. */
export interface SnapshotSink {
  /** `onWritten` is called when the bytes are written but not yet durable. The caller must not modify them until then. */
  write(bytes: Uint8Array, onWritten: (error: Error | null) => void): void;
  /** Publishes the snapshot with an fsync, a rename and a directory fsync. */
  commit(onDurable: (error: Error | null) => void): void;
  abort(): void;
  readonly writtenBytes: number;
}

/**
 * Stores each snapshot in one checksummed file, named by its index, which is written under a temporary name and then renamed.
 * `meta.sizeBytes` counts the bytes passed to `write`.
 */
export interface SnapshotStore {
  /** The newest complete snapshot, or null. */
  latest(): SnapshotMeta | null;
  /** `meta.sizeBytes` is ignored here: it is known at commit. */
  create(meta: SnapshotMeta): SnapshotSink;
  /**
   * Reads from a committed snapshot. The result is short only at its end. Reads complete in request order, because a follower drops a
   * chunk that arrives early, and resending it takes an election timeout.
   */
  read(
    meta: SnapshotMeta,
    range: SnapshotRange,
    onRead: (error: Error | null, bytes: Uint8Array) => void,
  ): void;
  /**
   * Removes all but the newest `keep` snapshots. One that was read since the last `prune` is kept until the next, because it is
   * probably still being sent to a follower.
   */
  prune(keep: number): void;
  /** Protects a committed snapshot from `prune` until the returned function is called. */
  hold(meta: SnapshotMeta): () => void;
}

// The interface to the files of cold values. Each holds one sealed segment and never changes, except for its wrapped key.

export interface SegmentRange {
  readonly segment: ColdSegment;
  readonly offsetBytes: number;
  readonly lengthBytes: number;
  /** Without encryption, the range is read even if the file's header is corrupt. */
  readonly ignoresHeader?: boolean;
}

export interface ColdLocation extends FileOwner {
  readonly directory: string;
  readonly encryption: AtRestKeys | null;
}

/**
 * A file's name holds all three fields of its `ColdSegment`, so a file with other contents never passes for it. Reads
 * return plaintext in a Buffer of its own. They authenticate encrypted blocks, but checksums are the caller's to verify.
 */
export interface ColdStore {
  /** With this, another thread can open the same files. */
  readonly location: ColdLocation;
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
