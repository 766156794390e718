/**
 * The first segment of a repaired log, which holds all salvaged entries after the snapshot. It is a single segment, so that one rename
 * switches atomically from the old log to the new one.
 */
import type { Entry, HardState, LogPosition } from "@ferrite/raft";
import { ActiveSegment } from "../log/active-segment.ts";
import { entriesSizeBytes, writeEntries, hardStateBytesMax } from "../formats/record-contents.ts";
import type { FileSystem } from "../files/file-system.ts";
import { segmentBytesOf, type LogOptions } from "../log/log-options.ts";
import { RecordBuilder } from "../log/record-builder.ts";
import { recordExtentBytes, sealExtentBytes, storedBodyBytes } from "../formats/record-format.ts";
import { segmentFileName, segmentHeaderBytes } from "../formats/segment-format.ts";

/** The salvaged part of a corrupt log. */
export interface KeptLog {
  readonly after: LogPosition;
  /** The entries that follow `after`, without gaps. */
  readonly entries: readonly Entry[];
  readonly hardState: HardState;
}

/** Entries that do not fit into this size are fetched from the peers again. */
export const repairedSegmentBytesMax = 1024 * 1024 * 1024;

/** The file name suffix of a segment that is not part of the log yet. */
const unfinishedSuffix = ".new";
/** Kept entries go into records of about this size. */
const recordBytesTarget = 4 * 1024 * 1024;
const pageBytes = 4096;

interface Chunk {
  readonly from: number;
  readonly to: number;
  readonly sizeBytes: number;
}

/** Splits the entries into chunks of about one record each. */
function chunksOf(kept: KeptLog): Chunk[] {
  const chunks: Chunk[] = [];
  let from = 0;
  let sizeBytes = 0;
  for (const [i, entry] of kept.entries.entries()) {
    const entryBytes = entriesSizeBytes([entry]);
    if (sizeBytes > 0 && sizeBytes + entryBytes > recordBytesTarget) {
      chunks.push({ from, to: i, sizeBytes });
      from = i;
      sizeBytes = 0;
    }
    sizeBytes += entryBytes;
  }
  if (sizeBytes > 0) {
    chunks.push({ from, to: kept.entries.length, sizeBytes });
  }
  return chunks;
}

function extentBytesOf(chunk: Chunk): number {
  return recordExtentBytes(storedBodyBytes(chunk.sizeBytes + hardStateBytesMax, true));
}

/** Drops the entries that do not fit into one segment. */
export function withinOneSegment(kept: KeptLog): KeptLog {
  let bytes = segmentHeaderBytes + sealExtentBytes;
  let count = 0;
  for (const chunk of chunksOf(kept)) {
    bytes += extentBytesOf(chunk);
    if (bytes > repairedSegmentBytesMax) {
      break;
    }
    count = chunk.to;
  }
  return { ...kept, entries: kept.entries.slice(0, count) };
}

/** Writes and syncs the segment under a temporary name first, so that a partial one is never part of the log. */
export function writeRepairedSegment(
  fileSystem: FileSystem,
  log: LogOptions,
  number: number,
  kept: KeptLog,
): void {
  const path = `${log.directory}/${segmentFileName(number)}`;
  const unfinishedPath = `${path}${unfinishedSuffix}`;
  fileSystem.makeDirectory(log.directory);
  if (fileSystem.exists(unfinishedPath)) {
    fileSystem.remove(unfinishedPath);
  }
  const active = beginSegment(fileSystem, log, unfinishedPath, number, kept);
  try {
    for (const chunk of chunksOf(kept)) {
      const entries = kept.entries.slice(chunk.from, chunk.to);
      const builder = new RecordBuilder(kept.hardState);
      writeEntries(builder.reserve(chunk.sizeBytes), builder.entriesAt, entries);
      const firstIndex = entries[0].index;
      const lastTerm = entries.at(-1)!.term;
      builder.add({ firstIndex, count: entries.length, lastTerm, sizeBytes: chunk.sizeBytes });
      active.write(builder);
    }
  } finally {
    active.close();
  }
  fileSystem.rename(unfinishedPath, path);
  fileSystem.syncDirectory(log.directory);
}

function beginSegment(
  fileSystem: FileSystem,
  log: LogOptions,
  path: string,
  number: number,
  kept: KeptLog,
): ActiveSegment {
  const recordBytes = chunksOf(kept).reduce((sum, chunk) => sum + extentBytesOf(chunk), 0);
  const neededBytes = segmentHeaderBytes + recordBytes + sealExtentBytes;
  const sizeBytes = Math.max(segmentBytesOf(log), Math.ceil(neededBytes / pageBytes) * pageBytes);
  const handle = fileSystem.open(path, "create");
  try {
    handle.reserve(sizeBytes);
    handle.sync();
    const base = { baseIndex: kept.after.index, baseTerm: kept.after.term, resetsLog: true };
    const keys = log.encryption ?? null;
    const next = { sizeBytes, end: null, base, hardState: kept.hardState, keys };
    const active = ActiveSegment.prepare(log, number, next, () => handle);
    active.writeHeader();
    return active;
  } catch (error) {
    handle.close();
    throw error;
  }
}
