/**
 * The log entries that move values to disk. The first record of a `Spill` batch holds its parameters, and each further
 * record is a key that the leader has chosen.
 *
 *   | size at which the open segment is sealed, u32 | flags u8 |
 *
 * From feature level 12, the flag `hasParts` puts two numbers of 48 bits before each key, so that a record can name pages:
 *
 *   move        | first position | end position | key |     a value without pages ignores the range
 *   compaction  | page, or 0 for a whole value | 0 | key, unless it is a page |
 *
 * A promotion is a compaction with a further flag. It makes the values resident, and its first field limits their total length.
 */
import {
  COLD_VALUE_BYTES_MIN,
  type ColdPlace,
  type EntryRef,
  type Keyspace,
  type KeyspaceApi,
  type PageRange,
} from "@ferrite/storage";
import type { BatchReader } from "./batch.ts";

const PARAMETER_BYTES = 5;
const COMPACTS = 1;
const EXHAUSTED = 2;
const HAS_PARTS = 4;
const PROMOTES = 8;
const NUMBER_BYTES = 6;
const PART_BYTES = 2 * NUMBER_BYTES;

export const SEGMENT_BYTES_MIN: number = 4 * 1024;
/** Every snapshot's header holds the open segment. */
export const SEGMENT_BYTES_MAX: number = 16 * 1024 * 1024;

export interface SpillParameters {
  readonly segmentBytes: number;
  /** The keys are cold already, and move out of segments that are mostly unused. */
  readonly compacts: boolean;
  /** The new value of `ColdSegments.isExhausted`. A compaction leaves it as it is. */
  readonly isExhausted: boolean;
  /** The further records are those of `partRecord`. */
  readonly hasParts?: boolean;
  /** With `compacts`, values of up to `segmentBytes` in total become resident instead. */
  readonly promotes?: boolean;
}

export function spillRecord({
  segmentBytes,
  compacts,
  isExhausted,
  hasParts,
  promotes,
}: SpillParameters): Buffer {
  const record = Buffer.alloc(PARAMETER_BYTES);
  record.writeUInt32LE(segmentBytes);
  record[4] =
    (compacts ? COMPACTS : 0) |
    (isExhausted ? EXHAUSTED : 0) |
    (hasParts ? HAS_PARTS : 0) |
    (promotes ? PROMOTES : 0);
  return record;
}

/** Consumes the first record. Returns null if it is malformed. */
export function readSpillParameters(reader: BatchReader): SpillParameters | null {
  if (!reader.next() || reader.recordEnd - reader.recordStart !== PARAMETER_BYTES) return null;
  const { buffer, recordStart } = reader;
  const segmentBytes = buffer.readUInt32LE(recordStart);
  const flags = buffer[recordStart + 4];
  const promotes = (flags & PROMOTES) !== 0;
  if (!promotes && (segmentBytes < SEGMENT_BYTES_MIN || segmentBytes > SEGMENT_BYTES_MAX))
    return null;
  return {
    segmentBytes,
    compacts: (flags & COMPACTS) !== 0,
    isExhausted: (flags & EXHAUSTED) !== 0,
    hasParts: (flags & HAS_PARTS) !== 0,
    promotes,
  };
}

/** A record of a batch with `hasParts`. A compaction passes the page as `from`. */
export function partRecord(key: Buffer, { from, to }: PageRange): Buffer {
  const record = Buffer.allocUnsafe(PART_BYTES + key.length);
  record.writeUIntLE(from, 0, NUMBER_BYTES);
  record.writeUIntLE(to, NUMBER_BYTES, NUMBER_BYTES);
  key.copy(record, PART_BYTES);
  return record;
}

/** What the reader's current record names. `ref` is 0 for a missing key and for a page. */
function readPart(
  keyspace: KeyspaceApi,
  { buffer, recordStart, recordEnd }: BatchReader,
  { compacts, hasParts }: SpillParameters,
): PageRange & { readonly ref: EntryRef } {
  if (!hasParts) return { from: 0, to: 0, ref: keyspace.find(buffer, recordStart, recordEnd, 0) };
  if (recordEnd - recordStart < PART_BYTES) return { from: 0, to: 0, ref: 0 };
  const from = buffer.readUIntLE(recordStart, NUMBER_BYTES);
  const to = buffer.readUIntLE(recordStart + NUMBER_BYTES, NUMBER_BYTES);
  const isPage = compacts && from !== 0;
  return {
    from,
    to,
    ref: isPage ? 0 : keyspace.find(buffer, recordStart + PART_BYTES, recordEnd, 0),
  };
}

/** The value or page that the current record of a compaction will read, if any. The batch's database must be selected. */
export function compactedPlace(
  keyspace: KeyspaceApi,
  reader: BatchReader,
  parameters: SpillParameters,
): ColdPlace | null {
  const { from, ref } = readPart(keyspace, reader, parameters);
  return ref === 0 ? keyspace.cold.pages.placeOf(from) : keyspace.cold.placeOf(ref);
}

/**
 * Moves the values and pages of the reader's remaining records. Each is checked again, because it may have changed since the leader
 * chose it. Expired keys move too, so that they cannot keep a segment alive.
 */
export function applySpill(
  keyspace: Keyspace,
  reader: BatchReader,
  parameters: SpillParameters,
  maxDiskBytes: number,
  timeMs: number,
): void {
  if (parameters.promotes) return applyPromotion(keyspace, reader, parameters, timeMs);
  const { segmentBytes, compacts, isExhausted } = parameters;
  const { cold } = keyspace;
  while (reader.next()) {
    keyspace.makeRoom(false);
    const part = readPart(keyspace, reader, parameters);
    const { ref } = part;
    const bytesMax = maxDiskBytes - cold.segments.liveBytes;
    if (compacts) {
      if (compactedPlace(keyspace, reader, parameters) === null) continue;
      if (ref === 0) cold.pages.relocate(part.from, segmentBytes);
      else cold.spill(ref, segmentBytes);
    } else if (ref === 0) continue;
    else if (!cold.isEligible(ref))
      cold.pages.spill(ref, part, { bytesMin: COLD_VALUE_BYTES_MIN, bytesMax }, segmentBytes);
    else if (keyspace.valueLength(ref) <= bytesMax) cold.spill(ref, segmentBytes);
  }
  if (!compacts) cold.segments.isExhausted = isExhausted;
}

function applyPromotion(
  keyspace: Keyspace,
  reader: BatchReader,
  parameters: SpillParameters,
  timeMs: number,
): void {
  let leftBytes = parameters.segmentBytes;
  while (reader.next()) {
    keyspace.makeRoom(false);
    const place = compactedPlace(keyspace, reader, parameters);
    if (place === null || place.lengthBytes > leftBytes) continue;
    leftBytes -= place.lengthBytes;
    const { ref, from } = readPart(keyspace, reader, parameters);
    keyspace.cold.returns.promote(ref, from, timeMs);
  }
}

export interface ChangedKey {
  readonly key: Buffer;
  readonly database: number;
}

const DEBUG_SEGMENT_BYTES = 64 * 1024;
const ALL_PAGES: PageRange = { from: 0, to: Infinity };

/** Implements `debug-spill-bytes`, and empties `keys`. */
export function spillChanged(keyspace: Keyspace, keys: ChangedKey[], bytesMin: number): void {
  const { cold } = keyspace;
  for (const { key, database } of keys.splice(0)) {
    keyspace.database = database;
    keyspace.makeRoom(false);
    const ref = keyspace.find(key, 0, key.length, 0);
    if (ref === 0) continue;
    if (cold.isEligible(ref, bytesMin)) cold.spill(ref, DEBUG_SEGMENT_BYTES);
    else if (cold.movesPages)
      cold.pages.spill(ref, ALL_PAGES, { bytesMin, bytesMax: Infinity }, DEBUG_SEGMENT_BYTES);
  }
  keyspace.database = 0;
}
