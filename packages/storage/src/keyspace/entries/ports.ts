/** What the memory of a keyspace has in common with those who use it. */

/** A found entry. Valid until the next call that changes the keyspace. 0 means "not there". */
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

/** A snapshot being taken: call `step` between other work until it says it is done. */
export interface KeyspaceSnapshot {
  /** Appends records to `out` until about `budgetEntries` index slots were visited or `out` has `budgetBytes`. True when done. */
  step(out: SnapshotBytes, budget: { readonly slots: number; readonly bytes: number }): boolean;
  /** Ends it early; saved old images are dropped. */
  cancel(): void;
}

/** Has another thread write anything to `bytes`, so that the system gives their memory. `done` once, later, when it writes no more. */
export type TouchMemory = (bytes: Uint8Array, done: () => void) => void;
