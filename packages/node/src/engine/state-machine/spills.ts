/**
 * The log entries that move values to disk. The first record of a `Spill` batch holds its parameters, and each further
 * record is a key that the leader has chosen.
 *
 *   | size at which the open segment is sealed, u32 | flags u8 |
 */
import type { Keyspace } from "@ferrite/storage";
import type { BatchReader } from "./batch.ts";

const PARAMETER_BYTES = 5;
const COMPACTS = 1;
const EXHAUSTED = 2;

export const SEGMENT_BYTES_MIN: number = 4 * 1024;
/** Every snapshot's header holds the open segment. */
export const SEGMENT_BYTES_MAX: number = 16 * 1024 * 1024;

export interface SpillParameters {
  readonly segmentBytes: number;
  /** The keys are cold already, and move out of segments that are mostly unused. */
  readonly compacts: boolean;
  /** The new value of `ColdSegments.isExhausted`. A compaction leaves it as it is. */
  readonly isExhausted: boolean;
}

export function spillRecord({ segmentBytes, compacts, isExhausted }: SpillParameters): Buffer {
  const record = Buffer.alloc(PARAMETER_BYTES);
  record.writeUInt32LE(segmentBytes);
  record[4] = (compacts ? COMPACTS : 0) | (isExhausted ? EXHAUSTED : 0);
  return record;
}

/** Consumes the first record. Returns null if it is malformed. */
export function readSpillParameters(reader: BatchReader): SpillParameters | null {
  if (!reader.next() || reader.recordEnd - reader.recordStart !== PARAMETER_BYTES) return null;
  const { buffer, recordStart } = reader;
  const segmentBytes = buffer.readUInt32LE(recordStart);
  if (segmentBytes < SEGMENT_BYTES_MIN || segmentBytes > SEGMENT_BYTES_MAX) return null;
  const flags = buffer[recordStart + 4];
  return {
    segmentBytes,
    compacts: (flags & COMPACTS) !== 0,
    isExhausted: (flags & EXHAUSTED) !== 0,
  };
}

/**
 * Moves the values of the reader's remaining keys. Each is checked again, because it may have changed since the leader
 * chose it. Expired keys move too, so that they cannot keep a segment alive.
 */
export function applySpill(
  keyspace: Keyspace,
  reader: BatchReader,
  { segmentBytes, compacts, isExhausted }: SpillParameters,
  maxDiskBytes: number,
): void {
  const { cold } = keyspace;
  while (reader.next()) {
    keyspace.makeRoom(false);
    const ref = keyspace.find(reader.buffer, reader.recordStart, reader.recordEnd, 0);
    if (ref === 0) continue;
    const moves = compacts
      ? cold.placeOf(ref) !== null
      : cold.isEligible(ref) && cold.segments.liveBytes + keyspace.valueLength(ref) <= maxDiskBytes;
    if (moves) cold.spill(ref, segmentBytes);
  }
  if (!compacts) cold.segments.isExhausted = isExhausted;
}

export interface ChangedKey {
  readonly key: Buffer;
  readonly database: number;
}

const DEBUG_SEGMENT_BYTES = 64 * 1024;

/** Implements `debug-spill-bytes`, and empties `keys`. */
export function spillChanged(keyspace: Keyspace, keys: ChangedKey[], bytesMin: number): void {
  for (const { key, database } of keys.splice(0)) {
    keyspace.database = database;
    keyspace.makeRoom(false);
    const ref = keyspace.find(key, 0, key.length, 0);
    if (ref !== 0 && keyspace.cold.isEligible(ref, bytesMin)) {
      keyspace.cold.spill(ref, DEBUG_SEGMENT_BYTES);
    }
  }
  keyspace.database = 0;
}
