/**
 * Scans all segments of a corrupt log, and reports intact records and gaps in write order. For each reported record, it has verified
 * the header, body, tag, position and sequence number. A gap stands for any number of lost records.
 */
import { StorageError, damaged, type StorageErrorPlace, type Damage } from "../errors.ts";
import { readStart, namesIn, type FileSystem } from "../files/file-system.ts";
import type { LogOptions } from "../log/log-options.ts";
import {
  RecordOpener,
  bodyChecksumFits,
  readRecordHeader,
  recordAlignmentBytes,
  recordExtentBytes,
  recordHeaderBytes,
  type RecordHeader,
} from "../formats/record-format.ts";
import {
  endOfContent,
  isCutOffAt,
  isInPlace,
  isZero,
  offsetAfter,
  readKnownHeader,
} from "../log/record-scan.ts";
import {
  decodeSegmentHeader,
  segmentFileName,
  segmentHeaderBytes,
  segmentNumberOf,
  isUnwrittenHeader,
  type OpenedSegmentHeader,
} from "../formats/segment-format.ts";

export interface SegmentFindings {
  /** The start of a segment with an intact header. */
  segment(header: OpenedSegmentHeader): void;
  /** An intact record with its plaintext body. The seal, the empty record that ends a segment, is not reported. */
  record(header: RecordHeader, body: Uint8Array, place: StorageErrorPlace): void;
  /** Lost records: exactly one if `header` is set, and otherwise any number. */
  gap(damage: Damage, header: RecordHeader | null): void;
}

/** Returns the numbers of all segments. Throws `StorageError` for intact files that this node cannot use. */
export function scanCorruptSegments(
  fileSystem: FileSystem,
  options: LogOptions,
  report: SegmentFindings,
): readonly number[] {
  const numbers = namesIn(fileSystem, options.directory)
    .map(segmentNumberOf)
    .filter((number) => number !== null);
  const files = numbers.map((number) => openFile(fileSystem, options, number));
  const lastReset = files.findLastIndex((file) => file.header?.resetsLog);
  const live = files.slice(Math.max(0, lastReset));
  const reader = new ScanReader(live, report);
  for (const [i, file] of live.entries()) {
    reader.read(file, live[i - 1] ?? null, live[i + 1] ?? null);
  }
  return numbers;
}

interface SegmentFile {
  readonly path: string;
  readonly number: number;
  readonly bytes: Uint8Array;
  readonly header: OpenedSegmentHeader | null;
  /** A problem with the header or the file size, or null. */
  readonly damage: Damage | null;
}

function openFile(fileSystem: FileSystem, options: LogOptions, number: number): SegmentFile {
  const path = `${options.directory}/${segmentFileName(number)}`;
  const bytes = readStart(fileSystem, path);
  try {
    if (bytes.length < segmentHeaderBytes) {
      throw damaged("This log segment has no header", { file: path, offsetBytes: 0 });
    }
    const sector = bytes.subarray(0, segmentHeaderBytes);
    const header = decodeSegmentHeader(sector, { ...options, file: path, number });
    const damage =
      bytes.length === header.sizeBytes
        ? null
        : {
            file: path,
            offsetBytes: Math.min(bytes.length, header.sizeBytes),
            reason: `the segment has ${bytes.length} bytes, its header says ${header.sizeBytes}`,
          };
    return { path, number, bytes, header, damage };
  } catch (error) {
    if (!(error instanceof StorageError) || error.code !== "damaged") {
      throw error;
    }
    const damage = { file: path, offsetBytes: 0, reason: "the segment's header cannot be read" };
    return { path, number, bytes, header: null, damage };
  }
}

class ScanReader {
  readonly #report: SegmentFindings;
  /**
   * The checksum salts of all segments. A misdirected record, which the disk wrote to the wrong place, has the salt of
   * the segment that it was meant for.
   */
  readonly #salts: ReadonlySet<number>;
  /** The sequence number of the last record read, or null if it is unknown. */
  #sequence: number | null = null;
  /** The last segment ended with a seal. */
  #sealed = false;
  /** The highest sequence number of any misdirected record. */
  #straySequence = 0;

  constructor(files: readonly SegmentFile[], report: SegmentFindings) {
    this.#report = report;
    this.#salts = new Set(files.flatMap(({ header }) => header?.salt ?? []));
  }

  read(file: SegmentFile, before: SegmentFile | null, next: SegmentFile | null): void {
    const isLast = next === null;
    if (before !== null && file.number !== before.number + 1) {
      this.#gap(
        placeOf(file, 0),
        `log segments before ${segmentFileName(file.number)} are missing`,
      );
    }
    if (file.header === null) {
      this.#headless(file, before, isLast);
      return;
    }
    const { header } = file;
    if (before !== null && !this.#reaches(header.firstSequence)) {
      this.#gap(placeOf(file, 0), "records before this segment are missing");
    }
    this.#sequence = header.firstSequence - 1;
    this.#sealed = false;
    this.#report.segment(header);
    this.#records(file, header, next?.header?.firstSequence ?? null);
    if (file.damage !== null) {
      this.#report.gap(file.damage, null);
      this.#sequence = null;
    }
    if (isLast) {
      this.#end(file);
    }
  }

  /** Handles a segment without a valid header, which is either only preallocated or corrupt. */
  #headless(file: SegmentFile, before: SegmentFile | null, isLast: boolean): void {
    const wasNotBegun = isUnwrittenHeader(file.bytes.subarray(0, segmentHeaderBytes));
    const isSpare =
      isLast && wasNotBegun && isZero(file.bytes, segmentHeaderBytes, file.bytes.length);
    if (isSpare && before !== null && !this.#sealed) {
      this.#end(before);
      return;
    }
    const damage = file.damage ?? { ...placeOf(file, 0), reason: "the segment has no header" };
    this.#report.gap(damage, null);
    this.#sequence = null;
  }

  /** Whether the next segment directly follows the records read so far, allowing for a missing seal. */
  #reaches(firstSequence: number): boolean {
    return (
      this.#sequence === firstSequence - 2 || (this.#sealed && this.#sequence === firstSequence - 1)
    );
  }

  #records(
    file: SegmentFile,
    segment: OpenedSegmentHeader,
    nextFirstSequence: number | null,
  ): void {
    const { bytes } = file;
    const opener = segment.key === null ? null : new RecordOpener(segment.key);
    let at = segmentHeaderBytes;
    while (at + recordHeaderBytes <= bytes.length && !this.#sealed) {
      const header = this.#headerAt(file, segment, at);
      const body = header === null ? null : readBody(bytes, at, header, opener);
      if (header === null || body === null) {
        if (this.#sequence !== null && this.#sequence + 2 === nextFirstSequence) {
          // All records that the next segment relies on were read, so these bytes can only be the seal.
          return;
        }
        const next = this.#unreadable(file, segment, at, header);
        if (next === -1) {
          return;
        }
        at = next;
        continue;
      }
      if (this.#sequence !== null && header.sequence !== this.#sequence + 1) {
        this.#gap(placeOf(file, at), `log record ${this.#sequence + 1} is missing`);
      }
      this.#sequence = header.sequence;
      this.#sealed = header.seal;
      if (!header.seal) {
        this.#report.record(header, body, placeOf(file, at));
      }
      at += recordExtentBytes(header.bodyBytes);
    }
  }

  /** Returns the header at `at` if its checksum and position are valid. The body may still be corrupt. */
  #headerAt(file: SegmentFile, segment: OpenedSegmentHeader, at: number): RecordHeader | null {
    const header = readKnownHeader(file.bytes, at, segment, file.path);
    const fits =
      header !== null &&
      isInPlace(header, at, segment) &&
      at + recordExtentBytes(header.bodyBytes) <= file.bytes.length;
    return fits ? header : null;
  }

  /**
   * Handles an invalid record at `at`. Returns the offset of the next valid header, or -1 if there is none. Reports a gap unless this
   * is a clean end or a torn write.
   */
  #unreadable(
    file: SegmentFile,
    segment: OpenedSegmentHeader,
    at: number,
    header: RecordHeader | null,
  ): number {
    const { bytes } = file;
    this.#noteStrays(bytes, at);
    const from = offsetAfter(at, header);
    const lose = (reason: string, isAlone: boolean): void => {
      this.#gap(placeOf(file, at), reason, isAlone ? header : null);
      this.#sequence = isAlone ? (header?.sequence ?? null) : null;
    };
    for (let next = from; next + recordHeaderBytes <= bytes.length; next += recordAlignmentBytes) {
      if (this.#headerAt(file, segment, next) !== null) {
        lose("a log record does not match its checksum", next === from);
        return next;
      }
    }
    const end = endOfContent(bytes, at);
    if (end !== at && !isCutOffAt(bytes, at, header)) {
      lose("the last log record does not match its checksum", end <= from);
    }
    return -1;
  }

  #noteStrays(bytes: Uint8Array, from: number): void {
    const end = endOfContent(bytes, from);
    for (let at = from; at + recordHeaderBytes <= end; at += recordAlignmentBytes) {
      for (const salt of this.#salts) {
        const sequence = readRecordHeader(bytes, at, salt)?.sequence ?? 0;
        this.#straySequence = Math.max(this.#straySequence, sequence);
      }
    }
  }

  /** Reports a gap if there is evidence that the log continued after the last segment. */
  #end(file: SegmentFile): void {
    if (this.#sealed) {
      this.#gap(placeOf(file, 0), `log segment ${segmentFileName(file.number + 1)} is missing`);
    } else if (this.#sequence !== null && this.#straySequence > this.#sequence) {
      this.#gap(placeOf(file, 0), `log record ${this.#straySequence} was written to a wrong place`);
    }
  }

  #gap(place: StorageErrorPlace, reason: string, header: RecordHeader | null = null): void {
    this.#report.gap({ ...place, reason }, header);
  }
}

function placeOf(file: SegmentFile, offsetBytes: number): StorageErrorPlace {
  return { file: file.path, offsetBytes };
}

/** Returns null if the body is corrupt. */
function readBody(
  bytes: Uint8Array,
  at: number,
  header: RecordHeader,
  opener: RecordOpener | null,
): Uint8Array | null {
  if (!bodyChecksumFits(bytes, at, header) || header.encrypted !== (opener !== null)) {
    return null;
  }
  const bodyAt = at + recordHeaderBytes;
  const stored = bytes.subarray(bodyAt, bodyAt + header.bodyBytes);
  return opener === null ? stored : opener.open(bytes.subarray(at, bodyAt), stored);
}
