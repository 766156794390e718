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
import { BatchKind, CEILING_UNIT_BYTES, type BatchReader } from "./batch.ts";
import { withDatabase } from "../commands/arguments/database.ts";
import { dataBytesBelow, maxMemoryOf } from "./budget/budget.ts";
import { unreadableEntry } from "./errors.ts";

const PARAMETER_BYTES = 5;
const COMPACTS = 1;
const EXHAUSTED = 2;
const HAS_PARTS = 4;
const PROMOTES = 8;
const NUMBER_BYTES = 6;
const PART_BYTES = 2 * NUMBER_BYTES;
const ALL_PAGES: PageRange = { from: 0, to: Infinity };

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

export function spillRecord(parameters: SpillParameters): Buffer {
  const { segmentBytes, compacts, isExhausted, hasParts, promotes } = parameters;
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
  const ref = isPage ? 0 : keyspace.find(buffer, recordStart + PART_BYTES, recordEnd, 0);
  return { from, to, ref };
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

interface SpillParts {
  readonly keyspace: Keyspace;
  readonly reader: BatchReader;
  readonly settings: { readonly current: { readonly maxDiskBytes: number } };
  readonly timeMs: number;
}

export function applySpillEntry(machine: SpillParts, index: number): void {
  const { keyspace, reader } = machine;
  const parameters = readSpillParameters(reader);
  if (parameters === null) throw unreadableEntry(index, "parameters");
  keyspace.database = reader.database;
  (parameters.promotes ? applyPromotion : applySpill)(machine, parameters);
  keyspace.database = 0;
}

/**
 * Moves the values and pages of the reader's remaining records. Each is checked again, because it may have changed since the leader
 * chose it. Expired keys move too, so that they cannot keep a segment alive.
 */
function applySpill({ keyspace, reader, settings }: SpillParts, parameters: SpillParameters): void {
  const { maxDiskBytes } = settings.current;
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
  { keyspace, reader, timeMs }: SpillParts,
  parameters: SpillParameters,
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

// Keeps writes from filling the memory with cold data. A write that modifies a cold value or page makes it resident, and most such
// writes must work when memory is full, because they remove data. So apply moves the result back to disk instead of refusing them.

/** A segment has about the size that the leader would choose, which is a 64th of `maxmemory`. */
const SEGMENT_PART = 1 / 64;
/** A value that has grown more than this has been replaced by other data, which moves only within the quota. */
const GROWTH_FACTOR_MAX = 4;

/**
 * The size of the data above which values return to disk. A batch's ceiling is rounded down to 16 MiB. While the leader can make room,
 * the result is rounded up again, so that the ends of a queue stay in memory while it is drained. Otherwise it leaves room for other writes.
 */
function dataBytesMax({ kind, memoryCeilingBytes }: BatchReader, canMove: boolean): number {
  // No client uses a hash when its fields expire.
  if (kind === BatchKind.Expiry) return 0;
  return canMove
    ? maxMemoryOf(memoryCeilingBytes + CEILING_UNIT_BYTES)
    : dataBytesBelow(memoryCeilingBytes);
}

/** Called after each record, and at the end of an entry. The quota does not apply, because these values have just counted towards it. */
export function returnToDisk(machine: SpillParts): void {
  if (machine.keyspace.cold.returns.warmed.size > 0) returnWarmed(machine);
}

function returnWarmed({ keyspace, settings, reader }: SpillParts): void {
  const { cold, sizes } = keyspace;
  const names = [...cold.returns.warmed.values()];
  cold.returns.warmed.clear();
  const { totalBytes } = sizes;
  const { isExhausted, liveBytes } = cold.segments;
  const canMove = !isExhausted && liveBytes < settings.current.maxDiskBytes;
  cold.returns.areGoingBack = cold.movesPages && totalBytes > dataBytesMax(reader, canMove);
  if (!cold.returns.areGoingBack) return;
  const segmentBytes = Math.min(
    Math.max(Math.floor(totalBytes * SEGMENT_PART), SEGMENT_BYTES_MIN),
    SEGMENT_BYTES_MAX,
  );
  for (const { page, key, database, coldBytes } of names) {
    keyspace.makeRoom(false);
    if (page !== 0) {
      if (cold.returns.residentPageBytes(page) >= COLD_VALUE_BYTES_MIN)
        cold.pages.relocate(page, segmentBytes);
      continue;
    }
    withDatabase(keyspace, database, () => {
      const ref = keyspace.find(key, 0, key.length, 0);
      if (ref === 0) return;
      const bytesMax = coldBytes * GROWTH_FACTOR_MAX;
      if (keyspace.sizes.sampledBytes(ref, true) - key.length > bytesMax) return;
      const limits = { bytesMin: COLD_VALUE_BYTES_MIN, bytesMax };
      if (cold.isEligible(ref)) cold.spill(ref, segmentBytes);
      // The write may have converted a packed collection into pages.
      else cold.pages.spill(ref, ALL_PAGES, limits, segmentBytes);
    });
  }
}
