/** The state hash, by which replicas are compared. It is computed either at once or in steps. */
import { STUB_BYTES } from "./entries/entry-layout.ts";
import type { Store } from "./entries/store.ts";
import type { KeyspaceSnapshot, SnapshotBytes } from "./entries/ports.ts";
import * as format from "./entries/snapshot-format.ts";

/**
 * A 128-bit hash of one sequence of words at a time, and the sum of all of them modulo 2^128, which does not depend on
 * their order.
 */
const LANE_MULTIPLIERS = [0x85ebca6b, 0xc2b2ae35, 0x27d4eb2f, 0x165667b1] as const;

/** Set in the `kind` of a cold entry. */
const HASHED_COLD = 0x10000;

class LaneHash {
  /** The sum, least significant word first. */
  readonly #sum: Uint32Array = new Uint32Array(4);
  readonly #lanes: Int32Array = new Int32Array(4);
  readonly #double: Float64Array = new Float64Array(1);
  readonly #doubleWords: Uint32Array = new Uint32Array(this.#double.buffer);

  /** Collects bytes until they form a 32-bit word. */
  #word = 0;
  #wordShift = 0;

  /** Starts a sequence with an entry's header. `kind` holds the type byte, and the database in the bits above it. */
  begin(kind: number, keyLength: number, valueLength: number, expireAtMs: number): void {
    this.#lanes.set([1, 2, 3, 4]);
    this.#double[0] = expireAtMs;
    this.#absorb(kind);
    this.#absorb(keyLength);
    this.#absorb(valueLength);
    this.#absorb(this.#doubleWords[0]);
    this.#absorb(this.#doubleWords[1]);
  }

  /** Each lane mixes in the word and the previous lane, so that the four lanes act as one 128-bit state. */
  #absorb(word: number): void {
    const lanes = this.#lanes;
    let carried = lanes[3];
    for (let lane = 0; lane < 4; lane += 1) {
      let mixed = Math.imul(lanes[lane] ^ word, LANE_MULTIPLIERS[lane]) + carried;
      mixed = (mixed << 15) | (mixed >>> 17);
      lanes[lane] = mixed;
      carried = mixed ^ (mixed >>> 11);
    }
  }

  /** Absorbs the next part of a key or value. */
  absorbBytes(bytes: Uint8Array, start: number, end: number): void {
    let at = start;
    for (; this.#wordShift === 0 && at + 4 <= end; at += 4) {
      this.#absorb(
        bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24),
      );
    }
    for (; at < end; at += 1) {
      this.#word |= bytes[at] << this.#wordShift;
      this.#wordShift += 8;
      if (this.#wordShift === 32) this.endWord();
    }
  }

  /** Absorbs the collected bytes. Call it at the end of each key and value, even if there are none. */
  endWord(): void {
    this.#absorb(this.#word);
    this.#word = this.#wordShift = 0;
  }

  /** Adds the sequence to the sum. */
  finish(): void {
    for (let round = 0; round < 4; round += 1) {
      this.#absorb(0x9e3779b9 + round);
    }
    let carry = 0;
    for (let lane = 0; lane < 4; lane += 1) {
      const total = this.#sum[lane] + (this.#lanes[lane] >>> 0) + carry;
      this.#sum[lane] = total >>> 0;
      carry = total > 0xffffffff ? 1 : 0;
    }
  }

  /** 32 hex digits. */
  hex(): string {
    return [...this.#sum]
      .toReversed()
      .map((word) => word.toString(16).padStart(8, "0"))
      .join("");
  }
}

/**
 * A 128-bit hash of a set of entries that does not depend on their order: each entry is hashed by itself, the hashes are
 * added modulo 2^128. It finds replicas that differ by a bug, not by an adversary.
 */
export function stateHashOf(stores: readonly Store[]): string {
  const hash = new LaneHash();
  for (const { index, entries } of stores) {
    index.forEach((ref) => {
      // The stub, which follows the key, stands for a cold value.
      const isCold = entries.wide.isCold(ref);
      const valueLength = isCold ? STUB_BYTES : entries.valueLength(ref);
      const kind =
        entries.typeByte(ref) | (entries.databaseOf(ref) << 8) | (isCold ? HASHED_COLD : 0);
      hash.begin(kind, entries.keyLength(ref), valueLength, entries.expireAtMs(ref));
      const keyEnd = entries.keyStart(ref) + entries.keyLength(ref);
      hash.absorbBytes(entries.keyBuffer(ref), entries.keyStart(ref), keyEnd);
      hash.endWord();
      const start = isCold ? keyEnd : entries.valueStart(ref);
      const buffer = isCold ? entries.keyBuffer(ref) : entries.valueBuffer(ref);
      hash.absorbBytes(buffer, start, start + valueLength);
      hash.endWord();
      hash.finish();
    });
  }
  return hash.hex();
}

/** A state hash in progress. Only one snapshot or state hash may run on a keyspace at a time. */
export interface KeyspaceHashWalk {
  /** Hashes one slice, and returns true when the hash is complete. */
  step(budget: { readonly slots: number; readonly bytes: number }): boolean;
  /** 32 hex digits, once it is done. */
  hex(): string;
  cancel(): void;
}

/**
 * Computes the state hash incrementally while writes continue, by feeding a snapshot into the hash instead of a file. The result
 * equals `Keyspace.stateHash` at the start of the snapshot. Starts hashing the current state. Throws SNAPSHOT_RUNNING if a snapshot
 * or another hash is in progress.
 */
export function beginStateHash(keyspace: { beginSnapshot(): KeyspaceSnapshot }): KeyspaceHashWalk {
  const snapshot = keyspace.beginSnapshot();
  const records = new RecordHash();
  return {
    step(budget) {
      records.length = 0;
      return snapshot.step(records, budget);
    },
    hex: () => records.hash.hex(),
    cancel: () => snapshot.cancel(),
  };
}

/** Splits a snapshot's byte stream into records and sums their hashes. */
class RecordHash implements SnapshotBytes {
  /** The bytes appended in the current slice. */
  length = 0;
  readonly hash: LaneHash = new LaneHash();
  readonly #header: Buffer = Buffer.alloc(
    Math.max(format.START_BYTES, format.RECORD_HEADER_BYTES_MAX),
  );
  #headerLength = 0;
  #headerNeeded = format.START_BYTES;
  #isStart = true;
  /** 2 in a key, 1 in a value and 0 in a header, and the bytes of that key or value that are still to come. */
  #partsLeft = 0;
  #bytesLeft = 0;

  append(source: Uint8Array, start: number, end: number): void {
    this.length += end - start;
    let at = start;
    while (at < end) {
      if (this.#partsLeft === 0) this.#takeHeaderByte(source[at++]);
      else {
        const length = Math.min(end - at, this.#bytesLeft);
        this.hash.absorbBytes(source, at, at + length);
        this.#bytesLeft -= length;
        at += length;
      }
      this.#endParts();
    }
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
    const isEnd = !this.#isStart && this.#header[0] === format.KIND_END;
    if (!this.#isStart && !isEnd) {
      this.#beginRecord();
    }
    this.#headerLength = 0;
    this.#headerNeeded = isEnd ? format.START_BYTES : format.RECORD_HEADER_BYTES;
    // A second section may follow, with its own start header. It holds the tree nodes of large collections.
    this.#isStart = isEnd;
  }

  #beginRecord(): void {
    const header = this.#header;
    this.#partsLeft = 2;
    this.#bytesLeft = header.readUInt32LE(format.OFFSET_KEY_LENGTH);
    const valueLength = header.readUInt32LE(format.OFFSET_VALUE_LENGTH);
    const hasExpiry = (header[0] & format.KIND_MASK) === format.KIND_ENTRY_WITH_EXPIRY;
    const expireAtMs = hasExpiry ? header.readDoubleLE(format.OFFSET_EXPIRY) : 0;
    const cold = (header[0] & format.KIND_COLD) === 0 ? 0 : HASHED_COLD;
    const kind = header[format.OFFSET_TYPE] | (format.databaseOfKind(header[0]) << 8) | cold;
    this.hash.begin(kind, this.#bytesLeft, valueLength, expireAtMs);
  }

  /** Ends the key or value whose bytes have all arrived, and goes on to the value or the next record. */
  #endParts(): void {
    while (this.#partsLeft > 0 && this.#bytesLeft === 0) {
      this.hash.endWord();
      if (--this.#partsLeft === 0) this.hash.finish();
      else this.#bytesLeft = this.#header.readUInt32LE(format.OFFSET_VALUE_LENGTH);
    }
  }
}

function headerBytesOf(kind: number): number {
  if (kind === format.KIND_END) {
    return 1;
  }
  return (kind & format.KIND_MASK) === format.KIND_ENTRY
    ? format.RECORD_HEADER_BYTES
    : format.RECORD_HEADER_BYTES_MAX;
}
