/**
 * Reads the records of one segment and classifies how it ends:
 *
 *  - clean: only zeros follow the last record;
 *  - torn: a crash interrupted the last write, which was never acknowledged and can be erased;
 *  - corrupt: durable bytes have changed. They are never erased, because they may hold an acknowledged entry.
 *
 * Each record is synced before the next is written, so an intact later record or a later segment proves that an invalid record was once
 * durable. Without such proof, it is the last record written. Space is filled with durable zeros before use, and a crash leaves each
 * sector either old or new, so a torn write shows zeros in place of data. An invalid last record without such zeros was written
 * completely and corrupted later.
 */
import { readU32 } from "../little-endian.ts";
import { StorageError, damaged, notAuthentic, type StorageErrorPlace } from "../errors.ts";
import {
  RecordOpener,
  bodyChecksumFits,
  isKnownRecord,
  readRecordHeader,
  recordAlignmentBytes,
  recordExtentBytes,
  recordHeaderBytes,
  type RecordHeader,
} from "../formats/record-format.ts";
import { segmentHeaderBytes, type OpenedSegmentHeader } from "../formats/segment-format.ts";
import { sectorBytes } from "../formats/file-header.ts";

/** What is known before the segment is read. */
export interface ScanContext {
  readonly file: string;
  readonly header: OpenedSegmentHeader;
  /** The header checksum of the record before this segment, or null if that record was removed. */
  readonly previousChecksum: number | null;
  /** The sequence number of the last record, as implied by the next segment. Null for the last segment. */
  readonly lastSequence: number | null;
}

export interface ScanEnd {
  /** The offset of the next record. */
  readonly endBytes: number;
  /** Sequence of the last record (the one before the segment's first when it is empty). */
  readonly sequence: number;
  readonly previousChecksum: number | null;
  readonly sealed: boolean;
  /** The length of a torn write from `endBytes` to its last non-zero byte, or 0 if the end is clean. */
  readonly tornBytes: number;
}

/**
 * Calls `visit` with the header, plaintext body and body offset of each intact record, and returns how the segment ends. The body is a
 * copy in an encrypted segment, and otherwise a view of `bytes`.
 *
 * Throws `damaged` or `unknownVersion`, naming file and offset.
 */
export function scanRecords(
  bytes: Uint8Array,
  context: ScanContext,
  visit: (header: RecordHeader, body: Uint8Array, bodyAt: number) => void,
): ScanEnd {
  const { key } = context.header;
  const opener = key === null ? null : new RecordOpener(key);
  let at = segmentHeaderBytes;
  let sequence = context.header.firstSequence - 1;
  let previousChecksum = context.previousChecksum;
  let sealed = false;
  let tornBytes = 0;
  while (at + recordHeaderBytes <= bytes.length && !sealed) {
    const header = readWholeRecord(bytes, at, context);
    if (header === null) {
      // If all records that the next segment relies on were read, the invalid bytes can only be a torn seal, the empty
      // record that ends a segment.
      tornBytes =
        sequence === context.lastSequence ? 0 : classifyUnreadable(bytes, at, context, sequence);
      break;
    }
    const place = placeOf(context, at);
    if (header.sequence !== sequence + 1) {
      throw damaged(
        `Log record ${sequence + 1} is missing, record ${header.sequence} is in its place`,
        place,
      );
    }
    if (previousChecksum !== null && header.previousChecksum !== previousChecksum) {
      throw damaged(`Log record ${header.sequence} does not follow the record before it`, place);
    }
    visit(header, openBody(bytes, at, header, opener, place), at + recordHeaderBytes);
    sequence = header.sequence;
    sealed = header.seal;
    if (!sealed) {
      previousChecksum = header.checksum;
    }
    at += recordExtentBytes(header.bodyBytes);
  }
  const lastSequence = context.lastSequence;
  if (lastSequence !== null && sequence !== lastSequence + (sealed ? 1 : 0)) {
    throw damaged(
      `This log segment ends with record ${sequence}, the next segment follows record ${lastSequence}`,
      placeOf(context, at),
    );
  }
  return { endBytes: at, sequence, previousChecksum, sealed, tornBytes };
}

function placeOf(context: ScanContext, offsetBytes: number): StorageErrorPlace {
  return { file: context.file, offsetBytes };
}

/** Whether the invalid bytes at `at`, which no intact record follows, look like a torn write. */
export function isCutOffAt(bytes: Uint8Array, at: number, header: RecordHeader | null): boolean {
  const end = endOfContent(bytes, at);
  if (header === null) {
    // Either the header's sector is missing, or the write ended inside the header.
    const headerEnd = at + recordHeaderBytes;
    return readU32(bytes, at) === 0 || (bytes[headerEnd - 1] === 0 && end < headerEnd);
  }
  const extentEnd = offsetAfter(at, header);
  // Records are written one at a time, so no data can follow a torn one.
  if (end > extentEnd) return false;
  // Either the end mark is incomplete, or a sector is missing.
  return bytes[extentEnd - 1] === 0 || hasEmptySector(bytes, at, extentEnd);
}

/** The first offset at which another record can start after the invalid record at `at`. */
export function offsetAfter(at: number, header: RecordHeader | null): number {
  return at + (header === null ? recordAlignmentBytes : recordExtentBytes(header.bodyBytes));
}

/** Returns null if the header's checksum does not match. Throws if a valid header has an unknown version. */
export function readKnownHeader(
  bytes: Uint8Array,
  at: number,
  segment: OpenedSegmentHeader,
  file: string,
): RecordHeader | null {
  const header = readRecordHeader(bytes, at, segment.salt);
  if (header === null || isKnownRecord(header)) return header;
  throw new StorageError(
    "unknownVersion",
    `A log record has format version ${header.version} with flags ${header.flags}, which this program does not ` +
      `know. Start the version that wrote it`,
    { place: { file, offsetBytes: at } },
  );
}

/** Returns the header if both checksums match, and otherwise null. Throws if a valid header has an unknown version or is misplaced. */
function readWholeRecord(bytes: Uint8Array, at: number, context: ScanContext): RecordHeader | null {
  const header = readKnownHeader(bytes, at, context.header, context.file);
  if (header === null) {
    return null;
  }
  if (!isInPlace(header, at, context.header)) {
    throw damaged(
      `A log record written for offset ${header.position} of segment ${header.segmentNumber} is in the wrong place`,
      placeOf(context, at),
    );
  }
  if (at + recordExtentBytes(header.bodyBytes) > bytes.length) {
    throw damaged("A log record is longer than its file", placeOf(context, at));
  }
  return bodyChecksumFits(bytes, at, header) ? header : null;
}

/** Returns the plaintext body. A matching checksum with a wrong tag is never a torn write, so it throws. */
export function openBody(
  bytes: Uint8Array,
  at: number,
  header: RecordHeader,
  opener: RecordOpener | null,
  place: StorageErrorPlace,
): Uint8Array {
  if (header.encrypted !== (opener !== null)) {
    throw damaged(
      opener === null
        ? "An encrypted log record stands in a segment that is not encrypted"
        : "A log record that is not encrypted stands in an encrypted segment",
      place,
    );
  }
  const bodyAt = at + recordHeaderBytes;
  const body = bytes.subarray(bodyAt, bodyAt + header.bodyBytes);
  if (opener === null) {
    return body;
  }
  const plain = opener.open(bytes.subarray(at, bodyAt), body);
  if (plain === null) {
    throw notAuthentic(`Log record ${header.sequence}`, place);
  }
  return plain;
}

/** Whether the record was written for this offset of this segment. */
export function isInPlace(header: RecordHeader, at: number, segment: OpenedSegmentHeader): boolean {
  return header.position === at && header.segmentNumber === segment.number % 4_294_967_296;
}

/** Returns the length of the torn write at `at`, or 0 for a clean end. Throws if the bytes are corrupt instead. */
function classifyUnreadable(
  bytes: Uint8Array,
  at: number,
  context: ScanContext,
  sequence: number,
): number {
  const end = endOfContent(bytes, at);
  if (end === at && context.lastSequence === null) {
    return 0;
  }
  const header = readRecordHeader(bytes, at, context.header.salt);
  const later = findRecord(bytes, offsetAfter(at, header), context);
  const corrupt = (why: string): StorageError =>
    damaged(`Log record ${sequence + 1} does not match its checksum${why}`, placeOf(context, at));
  if (later !== -1) throw corrupt(`, but a later record is intact (at offset ${later})`);
  if (context.lastSequence !== null) throw corrupt(", but the log goes on in the next segment");
  if (!isCutOffAt(bytes, at, header)) throw corrupt(" and is not a write that a crash interrupted");
  return end - at;
}

/** Whether any sector of the range is all zeros, apart from the first, which holds the header. */
function hasEmptySector(bytes: Uint8Array, start: number, end: number): boolean {
  let at = (Math.floor(start / sectorBytes) + 1) * sectorBytes;
  for (; at < end; at += sectorBytes) {
    if (isZero(bytes, at, Math.min(at + sectorBytes, end))) {
      return true;
    }
  }
  return false;
}

/** The offset of the first valid record header at or after `from`, or -1. */
function findRecord(bytes: Uint8Array, from: number, context: ScanContext): number {
  const salt = context.header.salt;
  for (let at = from; at + recordHeaderBytes <= bytes.length; at += recordAlignmentBytes) {
    const header = readRecordHeader(bytes, at, salt);
    if (header !== null && isInPlace(header, at, context.header)) {
      return at;
    }
  }
  return -1;
}

const zeroBlock: Buffer = Buffer.alloc(64 * 1024);

/** Whether the range is all zeros. It compares in blocks, because segments are long and mostly empty. */
export function isZero(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at += zeroBlock.length) {
    const length = Math.min(zeroBlock.length, end - at);
    if (zeroBlock.compare(bytes, at, at + length, 0, length) !== 0) {
      return false;
    }
  }
  return true;
}

/** The offset after the last non-zero byte at or after `from`, or `from` if there is none. */
export function endOfContent(bytes: Uint8Array, from: number): number {
  let end = bytes.length;
  while (end > from) {
    const start = Math.max(from, end - zeroBlock.length);
    if (!isZero(bytes, start, end)) {
      break;
    }
    end = start;
  }
  while (end > from && bytes[end - 1] === 0) {
    end -= 1;
  }
  return end;
}
