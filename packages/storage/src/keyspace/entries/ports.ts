/** Types that the entry store shares with its callers. */

/** A reference to an entry, or 0 for none. It is valid until the next change to the keyspace. */
export type EntryRef = number;

/** A range of bytes, e.g. one argument of a command. */
export interface ByteRange {
  readonly buffer: Uint8Array;
  readonly start: number;
  readonly end: number;
}

/** Where a snapshot's records go. */
export interface SnapshotBytes {
  /** Copies the bytes. */
  append(buffer: Uint8Array, start: number, end: number): void;
  readonly length: number;
}

/** A snapshot in progress. Call `step` between other work until it returns true. */
export interface KeyspaceSnapshot {
  /** Appends records until about `budget.slots` index slots were visited or `out` holds `budget.bytes`. Returns true when done. */
  step(out: SnapshotBytes, budget: { readonly slots: number; readonly bytes: number }): boolean;
  /** Ends the snapshot early, and drops the copies that it has made of modified entries. */
  cancel(): void;
}

/** Pre-faults `bytes` by writing arbitrary data on another thread. Calls `done` once, asynchronously, after the last write. */
export type TouchMemory = (bytes: Uint8Array, done: () => void) => void;
