/** The types and byte ranges that the entry store shares with its callers. */

/** A reference to an entry, or 0 for none. It is valid until the next change to the keyspace. */
export type EntryRef = number;

/** A range of bytes, e.g. one argument of a command. */
export interface ByteRange {
  readonly buffer: Uint8Array;
  readonly start: number;
  readonly end: number;
}

export const NO_BYTES: Buffer = Buffer.alloc(0);

export function wholeOf(buffer: Buffer): ByteRange {
  return { buffer, start: 0, end: buffer.length };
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

/**
 * Receives events that only the keyspace can detect: a key is created, a write removes an expired key, or a lookup skips expired data. The
 * key's bytes are valid only during the call, which must not modify the keyspace.
 */
export interface KeyObserver {
  /** A key that was missing or expired gets a value. */
  keyMade(buffer: Uint8Array, start: number, end: number): void;
  /** An expired key is removed. */
  keyExpired(buffer: Uint8Array, start: number, end: number): void;
  /** An expired field or member, whose name is given, is removed. */
  elementExpired?(buffer: Uint8Array, start: number, end: number): void;
  /** A lookup skipped expired data that is not yet removed. `fields` is the number of fields or members, or 0 for the whole key. */
  keyOverdue(buffer: Uint8Array, start: number, end: number, fields: number): void;
}

/** Is called after a key has entered or left the index. The entry is still readable. */
export interface IndexListener {
  added(ref: EntryRef, hash: number): void;
  /** Not called for the keys that `removeAll` removes in bulk. */
  removed(ref: EntryRef, hash: number): void;
  cleared(): void;
  /** Returns a function that undoes the `cleared` that follows. */
  capture(): () => void;
}

/** Follows the sizes of entries. */
export interface EntryMeter {
  /** An entry has entered the index, or with -1 is about to leave it. A change of its size counts as both. Its pages are not included. */
  count(ref: EntryRef, sign: 1 | -1): void;
  /** The pages that have changed since the last call belong to this key. */
  claimPages?(ref: EntryRef): void;
  /** A renamed entry takes its pages along. */
  carryPages?(from: EntryRef, to: EntryRef): void;
  cleared?(): void;
}

/** Marks that belong to a key's name. They outlast a new value, and end with the key. */
export interface KeyMarks {
  has(ref: EntryRef): boolean;
  set(ref: EntryRef, isMarked: boolean): void;
}
