/**
 * Computes the state hash incrementally while writes continue, by feeding a snapshot into the hash instead of a file. The result
 * equals `Keyspace.stateHash` at the start of the snapshot.
 */
import type { KeyspaceSnapshot, SnapshotBytes } from "./api.ts";
import { HASHED_COLD, LaneHash } from "./entries/lane-hash.ts";
import {
  databaseOfKind,
  KIND_COLD,
  KIND_END,
  KIND_ENTRY,
  KIND_ENTRY_WITH_EXPIRY,
  KIND_MASK,
  OFFSET_EXPIRY,
  OFFSET_KEY_LENGTH,
  OFFSET_TYPE,
  OFFSET_VALUE_LENGTH,
  RECORD_HEADER_BYTES,
  RECORD_HEADER_BYTES_MAX,
  START_BYTES,
} from "./entries/snapshot-format.ts";

/** A state hash in progress. Only one snapshot or state hash may run on a keyspace at a time. */
export interface KeyspaceHashWalk {
  /** Hashes one slice, and returns true when the hash is complete. */
  step(budget: { readonly slots: number; readonly bytes: number }): boolean;
  /** 32 hex digits, once it is done. */
  hex(): string;
  cancel(): void;
}

/** Starts hashing the current state. Throws SNAPSHOT_RUNNING if a snapshot or another hash is in progress. */
export function beginStateHash(keyspace: { beginSnapshot(): KeyspaceSnapshot }): KeyspaceHashWalk {
  return new StreamedStateHash(keyspace.beginSnapshot());
}

class StreamedStateHash implements KeyspaceHashWalk {
  readonly #walk: KeyspaceSnapshot;
  readonly #records: RecordHash = new RecordHash();

  constructor(walk: KeyspaceSnapshot) {
    this.#walk = walk;
  }

  step(budget: { readonly slots: number; readonly bytes: number }): boolean {
    this.#records.length = 0;
    return this.#walk.step(this.#records, budget);
  }

  hex(): string {
    return this.#records.hex();
  }

  cancel(): void {
    this.#walk.cancel();
  }
}

/** Splits a snapshot's byte stream into records and sums their hashes. */
class RecordHash implements SnapshotBytes {
  /** The bytes appended in the current slice. */
  length = 0;
  readonly #hash: LaneHash = new LaneHash();
  readonly #header: Buffer = Buffer.alloc(Math.max(START_BYTES, RECORD_HEADER_BYTES_MAX));
  #headerLength = 0;
  #headerNeeded = START_BYTES;
  #isStart = true;
  /** Bytes of the record that are still to come. */
  #keyLeft = 0;
  #valueLeft = 0;
  /** Collects bytes until they form a 32-bit word. */
  #word = 0;
  #wordShift = 0;

  append(source: Uint8Array, start: number, end: number): void {
    this.length += end - start;
    let at = start;
    while (at < end) {
      if (this.#keyLeft > 0) {
        at = this.#takeKey(source, at, end);
      } else if (this.#valueLeft > 0) {
        at = this.#takeValue(source, at, end);
      } else {
        this.#takeHeaderByte(source[at]);
        at += 1;
      }
    }
  }

  hex(): string {
    return this.#hash.hex();
  }

  #takeHeaderByte(byte: number): void {
    this.#header[this.#headerLength] = byte;
    this.#headerLength += 1;
    if (this.#headerLength === 1 && !this.#isStart) {
      this.#headerNeeded = headerBytesOf(byte);
    }
    if (this.#headerLength < this.#headerNeeded) {
      return;
    }
    const isEnd = !this.#isStart && this.#header[0] === KIND_END;
    if (!this.#isStart && !isEnd) {
      this.#beginRecord();
    }
    this.#headerLength = 0;
    this.#headerNeeded = isEnd ? START_BYTES : RECORD_HEADER_BYTES;
    // A second section may follow, with its own start header. It holds the tree nodes of large collections.
    this.#isStart = isEnd;
  }

  #beginRecord(): void {
    const header = this.#header;
    this.#keyLeft = header.readUInt32LE(OFFSET_KEY_LENGTH);
    this.#valueLeft = header.readUInt32LE(OFFSET_VALUE_LENGTH);
    const hasExpiry = (header[0] & KIND_MASK) === KIND_ENTRY_WITH_EXPIRY;
    const expireAtMs = hasExpiry ? header.readDoubleLE(OFFSET_EXPIRY) : 0;
    const cold = (header[0] & KIND_COLD) === 0 ? 0 : HASHED_COLD;
    const kind = header[OFFSET_TYPE] | (databaseOfKind(header[0]) << 8) | cold;
    this.#hash.begin(kind, this.#keyLeft, this.#valueLeft, expireAtMs);
    if (this.#keyLeft === 0) {
      this.#endKey();
    }
  }

  #takeKey(source: Uint8Array, at: number, end: number): number {
    const to = Math.min(end, at + this.#keyLeft);
    this.#absorb(source, at, to);
    this.#keyLeft -= to - at;
    if (this.#keyLeft === 0) {
      this.#endKey();
    }
    return to;
  }

  #takeValue(source: Uint8Array, at: number, end: number): number {
    const to = Math.min(end, at + this.#valueLeft);
    this.#absorb(source, at, to);
    this.#valueLeft -= to - at;
    if (this.#valueLeft === 0) {
      this.#endRecord();
    }
    return to;
  }

  #endKey(): void {
    this.#endRange();
    if (this.#valueLeft === 0) {
      this.#endRecord();
    }
  }

  #endRecord(): void {
    this.#endRange();
    this.#hash.finish();
  }

  /** Hashes the final, partial word of a key or value. */
  #endRange(): void {
    this.#hash.absorb(this.#word);
    this.#word = 0;
    this.#wordShift = 0;
  }

  #absorb(source: Uint8Array, start: number, end: number): void {
    for (let at = start; at < end; at += 1) {
      this.#word |= source[at] << this.#wordShift;
      this.#wordShift += 8;
      if (this.#wordShift === 32) {
        this.#hash.absorb(this.#word);
        this.#word = 0;
        this.#wordShift = 0;
      }
    }
  }
}

function headerBytesOf(kind: number): number {
  if (kind === KIND_END) {
    return 1;
  }
  return (kind & KIND_MASK) === KIND_ENTRY ? RECORD_HEADER_BYTES : RECORD_HEADER_BYTES_MAX;
}
