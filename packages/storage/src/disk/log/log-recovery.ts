/**
 * Reads a log directory at startup: validates every segment, collects the entries after the newest snapshot, and finds the write
 * position. It modifies nothing. Once everything is validated, `SegmentedLog.open` erases a torn tail and removes obsolete segments.
 */
import type { HardState, Index, LogPosition as Position, Term, Entry } from "@ferrite/raft";
import type { SegmentEnd } from "./active-segment.ts";
import { StorageError, damaged, type StorageErrorPlace } from "../errors.ts";
import { readAt, withFile, type FileSystem } from "../files/file-system.ts";
import { lastTermOf, readEntries, decodeHardState } from "../formats/record-contents.ts";
import type { LogOptions } from "./log-options.ts";
import type { RecoveredLog } from "../ports.ts";
import { endOfContent, isZero, scanRecords, type ScanEnd } from "./record-scan.ts";
import type { RecordHeader } from "../formats/record-format.ts";
import {
  decodeSegmentHeader,
  segmentFileName,
  segmentHeaderBytes,
  segmentNumberOf,
  isUnwrittenHeader,
  type OpenedSegmentHeader,
} from "../formats/segment-format.ts";

/** Entries are dropped from memory in batches, once their size reaches this multiple of `wantedBytes`. */
const slack = 1.125;

/**
 * Collects the entries after the snapshot during recovery. They can be as large as the state, so the oldest committed ones are left on
 * disk and only their terms are kept.
 */
export class RecoveredEntries {
  readonly #wantedBytes: number;
  readonly #afterIndex: Index;
  readonly #held: Entry[] = [];
  #heldBytes = 0;
  readonly #ends: Position[] = [];
  #leftBytes = 0;

  constructor(afterIndex: Index, wantedBytes: number) {
    this.#afterIndex = afterIndex;
    this.#wantedBytes = wantedBytes;
  }

  get found(): Pick<RecoveredLog, "entries" | "left"> {
    const entries = this.#held;
    const left = { ends: this.#ends, sizeBytes: this.#leftBytes };
    return this.#ends.length === 0 ? { entries } : { entries, left };
  }

  add(entry: Entry): void {
    this.#held.push(entry);
    this.#heldBytes += entry.data.length;
  }

  cutFrom(index: Index): void {
    while ((this.#held.at(-1)?.index ?? -1) >= index) {
      this.#heldBytes -= this.#held.pop()!.data.length;
    }
    const ends = this.#ends;
    while ((ends.at(-1)?.index ?? -1) >= index) {
      const { term } = ends.pop()!;
      if ((ends.at(-1)?.index ?? this.#afterIndex) < index - 1) {
        ends.push({ index: index - 1, term });
      }
    }
  }

  /** Drops the oldest entries beyond the memory target, but only committed ones. */
  leaveUpTo(commitIndex: Index): void {
    if (this.#heldBytes < this.#wantedBytes * slack) {
      return;
    }
    let count = 0;
    for (const { index, term, data } of this.#held) {
      if (index > commitIndex || this.#heldBytes - data.length < this.#wantedBytes) {
        break;
      }
      if (this.#ends.at(-1)?.term === term) {
        this.#ends.pop();
      }
      this.#ends.push({ index, term });
      this.#heldBytes -= data.length;
      this.#leftBytes += data.length;
      count += 1;
    }
    this.#held.splice(0, count);
  }
}

/** A segment that is part of the log. */
export interface KnownSegment {
  readonly number: number;
  /** The highest index in any of its records, or its base index if that is higher. */
  readonly lastIndex: Index;
}

/** Everything that a `SegmentedLog` needs to resume writing. It is plain data, because it is sent to the log's worker thread. */
export interface LogPosition {
  /** Oldest first; the last one is being written. */
  readonly segments: readonly KnownSegment[];
  readonly active: SegmentEnd;
  readonly lastIndex: Index;
  readonly lastTerm: Term;
  readonly hardState: HardState | null;
  /** The snapshot position to reset the log to, if the log ends before the snapshot or conflicts with it. Otherwise null. */
  readonly resetIndex: Position | null;
}

export interface Recovery extends Pick<RecoveredLog, "entries" | "left"> {
  /** Null when there is no segment with a header: a new log. */
  readonly position: LogPosition | null;
  readonly tornTailBytes: number;
  /** Obsolete segments from before the last reset. */
  readonly voidSegments: readonly number[];
  /** The next segment, if it is preallocated but has no valid header yet. */
  readonly spare: { readonly number: number; readonly headerTorn: boolean } | null;
}

/** Throws `StorageError` if the log is corrupt, belongs to another cluster or group, or has an unknown version. */
export function recoverLog(fileSystem: FileSystem, options: LogOptions): Recovery {
  const numbers = fileSystem
    .list(options.directory)
    .map(segmentNumberOf)
    .filter((number) => number !== null);
  const load = segmentLoader(fileSystem);
  const spare = findSpare(fileSystem, options, numbers, load);
  const begun = spare === null ? numbers : numbers.slice(0, -1);
  if (begun.length === 0) {
    checkNewLog(options, spare);
    return { position: null, entries: [], tornTailBytes: 0, voidSegments: [], spare };
  }
  return new LogReader(fileSystem, options, spare).read(begun, load);
}

function pathOf(options: LogOptions, number: number): string {
  return `${options.directory}/${segmentFileName(number)}`;
}

/** Reads whole segments into one buffer, because the page faults of new memory cost more than the read. */
function segmentLoader(fileSystem: FileSystem): LoadSegment {
  let memory = new Uint8Array(0);
  return (file) =>
    withFile(fileSystem, file, "read", (handle) => {
      const sizeBytes = handle.sizeBytes();
      if (sizeBytes > memory.length) memory = new Uint8Array(sizeBytes);
      return memory.subarray(0, handle.read(memory.subarray(0, sizeBytes), 0));
    });
}

/** The bytes are valid until the next call. */
type LoadSegment = (file: string) => Uint8Array;

/** A log cannot be new if a snapshot exists. An empty directory then means that votes and acknowledged entries were lost. */
function checkNewLog(options: LogOptions, spare: Recovery["spare"]): void {
  if (spare !== null && spare.number !== 1) {
    throw new StorageError(
      "segmentMissing",
      `Log segment ${segmentFileName(spare.number - 1)} is missing in ${options.directory}, the ` +
        "one reserved after it is there. Put the file back; nothing was changed",
    );
  }
  const after = options.after?.index ?? 0;
  if (after > 0) {
    throw new StorageError(
      "segmentMissing",
      `There is a snapshot up to index ${after} but no log in ${options.directory}: this node's votes and entries ` +
        `are lost. Restore the whole data directory from a copy, or remove the node from the cluster and let it ` +
        `join again with an empty directory`,
    );
  }
}

/**
 * The last file is a spare (preallocated but not started) if its header was never completely written and only zeros
 * follow.
 */
function findSpare(
  fileSystem: FileSystem,
  options: LogOptions,
  numbers: readonly number[],
  load: LoadSegment,
): Recovery["spare"] {
  const number = numbers.at(-1);
  if (number === undefined) {
    return null;
  }
  const file = pathOf(options, number);
  const header = withFile(fileSystem, file, "read", (handle) =>
    readAt(handle, 0, segmentHeaderBytes),
  );
  if (!isUnwrittenHeader(header)) return null;
  const bytes = load(file);
  if (endOfContent(bytes, header.length) > header.length) {
    throw damaged("The header of this log segment is lost, but it holds records", {
      file,
      offsetBytes: 0,
    });
  }
  return { number, headerTorn: !isZero(header, 0, header.length) };
}

class LogReader {
  readonly #fileSystem: FileSystem;
  readonly #options: LogOptions;
  readonly #spare: Recovery["spare"];
  readonly #afterIndex: Index;
  /** The entries after `#afterIndex`, without gaps. */
  readonly #entries: RecoveredEntries;
  readonly #segments: KnownSegment[] = [];
  /**
   * Whether entries may be left on disk instead of in memory. `FileLogCursor` must later find them, which needs a
   * segment that starts at or before the snapshot.
   */
  #mayLeave = false;
  #hardState: HardState | null = null;
  #lastIndex = 0;
  #lastTerm = 0;
  /** The lowest index the log holds. */
  #firstIndex = 1;
  /** Term of the entry at `#afterIndex`, null when the log does not know it. */
  #termAtAfter: Term | null = null;

  constructor(fileSystem: FileSystem, options: LogOptions, spare: Recovery["spare"]) {
    this.#fileSystem = fileSystem;
    this.#options = options;
    this.#spare = spare;
    this.#afterIndex = options.after?.index ?? 0;
    this.#entries = new RecoveredEntries(this.#afterIndex, options.heldBytes ?? Infinity);
  }

  read(numbers: readonly number[], load: LoadSegment): Recovery {
    const headers = numbers.map((number) => this.#readHeader(number));
    const firstLive = headers.findLastIndex((header) => header.resetsLog);
    const live = headers.slice(Math.max(firstLive, 0));
    this.#checkNumbers(live);
    this.#mayLeave = live[0].baseIndex <= this.#afterIndex;
    let end: ScanEnd | null = null;
    for (const [i, header] of live.entries()) {
      const next = live[i + 1] ?? null;
      end = this.#readSegment(header, next, end?.previousChecksum ?? null, load);
    }
    const active = live.at(-1)!;
    if (end!.sealed) {
      throw new StorageError(
        "segmentMissing",
        `Log segment ${segmentFileName(active.number + 1)} is missing in ${this.#options.directory}: the segment ` +
          `before it says that the log goes on there. Put the file back`,
      );
    }
    this.#checkGap(live[0]);
    const resetIndex = this.#isBehindSnapshot() ? (this.#options.after ?? null) : null;
    return {
      position: {
        segments: this.#segments,
        active: {
          number: active.number,
          sizeBytes: active.sizeBytes,
          salt: active.salt,
          endBytes: end!.endBytes,
          sequence: end!.sequence,
          previousChecksum: end!.previousChecksum ?? 0,
          key: active.key,
        },
        lastIndex: this.#lastIndex,
        lastTerm: this.#lastTerm,
        hardState: this.#hardState,
        resetIndex,
      },
      ...(resetIndex === null ? this.#entries.found : { entries: [] }),
      tornTailBytes: end!.tornBytes,
      voidSegments: numbers.slice(0, Math.max(firstLive, 0)),
      spare: this.#spare,
    };
  }

  #readHeader(number: number): OpenedSegmentHeader {
    const file = pathOf(this.#options, number);
    return withFile(this.#fileSystem, file, "read", (handle) => {
      const bytes = new Uint8Array(segmentHeaderBytes);
      handle.read(bytes, 0);
      const header = decodeSegmentHeader(bytes, { ...this.#options, file, number });
      if (handle.sizeBytes() !== header.sizeBytes) {
        throw damaged(
          `This log segment has ${handle.sizeBytes()} bytes, its header says ${header.sizeBytes}`,
          { file, offsetBytes: Math.min(handle.sizeBytes(), header.sizeBytes) },
        );
      }
      return header;
    });
  }

  #checkNumbers(live: readonly OpenedSegmentHeader[]): void {
    const first = live[0].number;
    const files = this.#spare === null ? live : [...live, this.#spare];
    const gapAt = files.findIndex(({ number }, i) => number !== first + i);
    if (gapAt !== -1) {
      throw new StorageError(
        "segmentMissing",
        `Log segment ${segmentFileName(first + gapAt)} is missing in ${this.#options.directory}, later ones are there. ` +
          `Put the file back; nothing was changed`,
      );
    }
  }

  #readSegment(
    header: OpenedSegmentHeader,
    next: OpenedSegmentHeader | null,
    previousChecksum: number | null,
    load: LoadSegment,
  ): ScanEnd {
    const file = pathOf(this.#options, header.number);
    const bytes = load(file);
    this.#beginSegment(header, { file, offsetBytes: 0 });
    let highest = header.baseIndex;
    const context = {
      file,
      header,
      previousChecksum,
      // Subtract 2, because the seal (the empty record that ends a segment) has a sequence number too.
      lastSequence: next === null ? null : next.firstSequence - 2,
    };
    const end = scanRecords(bytes, context, (record, body, bodyAt) => {
      this.#takeRecord(record, body, { file, offsetBytes: bodyAt });
      highest = Math.max(highest, this.#lastIndex);
      if (this.#mayLeave) {
        this.#entries.leaveUpTo(this.#hardState?.commit ?? 0);
      }
    });
    this.#segments.push({ number: header.number, lastIndex: highest });
    return end;
  }

  #beginSegment(header: OpenedSegmentHeader, place: StorageErrorPlace): void {
    if (this.#segments.length === 0) {
      this.#lastIndex = header.baseIndex;
      this.#lastTerm = header.baseTerm;
      this.#firstIndex = header.baseIndex + 1;
      this.#termAtAfter = header.baseIndex === this.#afterIndex ? header.baseTerm : null;
    } else if (this.#lastIndex !== header.baseIndex) {
      throw damaged(
        `This log segment follows index ${header.baseIndex}, the one before it ends at ${this.#lastIndex}`,
        place,
      );
    }
    this.#hardState = header.hardState ?? this.#hardState;
  }

  #takeRecord(record: RecordHeader, body: Uint8Array, place: StorageErrorPlace): void {
    const entriesEnd = body.length - record.hardStateBytes;
    const hardState = entriesEnd < 0 ? undefined : decodeHardState(body.subarray(entriesEnd));
    if (hardState === undefined) {
      throw damaged("The hard state of a log record cannot be read", place);
    }
    this.#hardState = hardState ?? this.#hardState;
    const entries = body.subarray(0, entriesEnd);
    const lastTerm = lastTermOf(entries, record.entryCount);
    if (lastTerm === -1 && entries.length + record.entryCount > 0) {
      throw damaged("The entries of a log record cannot be told apart", place);
    }
    if (record.entryCount === 0) {
      return;
    }
    if (record.firstIndex < 1 || record.firstIndex > this.#lastIndex + 1) {
      throw damaged(
        `A log record begins at index ${record.firstIndex}, the log before it ends at ${this.#lastIndex}`,
        place,
      );
    }
    this.#keepEntries(entries, record);
    this.#lastIndex = record.firstIndex + record.entryCount - 1;
    this.#lastTerm = lastTerm;
  }

  /** A record overwrites all earlier entries at or after its first index. */
  #keepEntries(entries: Uint8Array, record: RecordHeader): void {
    const first = record.firstIndex;
    this.#firstIndex = Math.min(this.#firstIndex, first);
    this.#entries.cutFrom(first);
    if (first <= this.#afterIndex) {
      this.#termAtAfter = null;
    }
    // Entries that are kept must be copied out of the loader's memory. A decrypted body is already a copy.
    const isKept = first + record.entryCount - 1 > this.#afterIndex;
    const copy = isKept && !record.encrypted ? entries.slice() : entries;
    readEntries(copy, { index: first, count: record.entryCount }, (entry) => {
      if (entry.index > this.#afterIndex) {
        this.#entries.add(entry);
      } else if (entry.index === this.#afterIndex) {
        this.#termAtAfter = entry.term;
      }
    });
  }

  /** The log must continue the snapshot. A gap between them means that acknowledged entries were lost. */
  #checkGap(first: OpenedSegmentHeader): void {
    if (this.#firstIndex > this.#afterIndex + 1) {
      throw new StorageError(
        "logGap",
        `The newest snapshot ends at index ${this.#afterIndex}, the log begins at index ${this.#firstIndex}: entries ` +
          `between them are missing, probably because a snapshot file was removed. Put it back; nothing was changed`,
        { place: { file: pathOf(this.#options, first.number), offsetBytes: 0 } },
      );
    }
  }

  /**
   * A snapshot may be ahead of the log if the node crashed between installing it and `reset`, or applied entries that a quorum had
   * stored before its own disk did. A log with a different term at the snapshot's index holds entries that were never committed.
   */
  #isBehindSnapshot(): boolean {
    if (this.#lastIndex < this.#afterIndex) {
      return true;
    }
    const after = this.#options.after;
    return after !== undefined && this.#termAtAfter !== null && this.#termAtAfter !== after.term;
  }
}
