/**
 * A segment is one file of the log. It is durably zero-filled before its header is written, so that a torn write can be recognised by
 * the zeros that it leaves (record-scan.ts).
 *
 *    0        512                                                  sizeBytes
 *    +--------+----------+----------+-- ... --+--------+---- ... ----+
 *    | header | record   | record   |         | seal   | zeros       |
 *    +--------+----------+----------+-- ... --+--------+---- ... ----+
 *
 * The seal is an empty record, which marks that the log continues in the next segment.
 *
 * The header fills one sector, so that a crash leaves all of it or nothing:
 *
 *    0   magic "FERRLOG1" (8)             64   cluster id, UTF-8 (clusterIdSize)
 *    8   version u16                      128  hard state at the time the segment began
 *    10  flags u16                             (hardStateSize; record-contents.ts)
 *    12  group id u32                     280  key slots (144)  } encrypted segments only
 *    16  segment number u64               424  tag (16)         }
 *    24  size of the file in bytes u64    504  CRC-32 of bytes 0..503 without the key slots (u32)
 *    32  sequence of its first record u64 508  end mark (4), no byte of it zero
 *    40  index before its first entry u64
 *    48  term of that index u64
 *    56  salt u32
 *    60  clusterIdSize u16
 *    62  hardStateSize u16
 *
 * The salt seeds the checksum of every record header in the segment, so that a client cannot forge a record inside a value.
 *
 * Flag 0 means that the log was reset here, and all earlier segments are obsolete. Flag 1 means that the segment is encrypted with the
 * data key in the key slots (file-envelope.ts). The hard state is then encrypted, and the tag authenticates it together with bytes
 * 0..127. Its nonce is twelve zeros, which no record uses (record-format.ts), and a data key encrypts only one header. A release that
 * does not know a flag rejects the file.
 */
import { crc32 } from "node:zlib";
import type { HardState, Index, Term } from "@ferrite/raft";
import type {
  AtRestKeys,
  FileEnvelope,
  FileKey,
  FileIdentity,
} from "../encryption/file-envelope.ts";
import { damaged, notAuthentic } from "../errors.ts";
import { decodeHardState, encodeHardState } from "./record-contents.ts";
import { readU16, readU32, readU64, writeU16, writeU32, writeU64 } from "../little-endian.ts";
import * as headers from "./file-header.ts";

/** One sector. */
export const segmentHeaderBytes = 512;

const flagResetsLog = 1;
const flagEncrypted = 2;

const formatVersion = 1;
const magic = Buffer.from("FERRLOG1");
const endMark = 0x9c_a5_c3_e7;

const clusterIdAt = 64;
const hardStateAt = 128;
const checksumAt = 504;
const endMarkAt = 508;

export interface SegmentHeader extends headers.FileOwner {
  readonly number: number;
  readonly sizeBytes: number;
  readonly firstSequence: number;
  /** The last index before this segment. */
  readonly baseIndex: Index;
  readonly baseTerm: Term;
  readonly salt: number;
  /** Whether the log was reset here, which makes all earlier segments obsolete. */
  readonly resetsLog: boolean;
  readonly hardState: HardState | null;
}

/** A decoded header with the segment's data key, which is null if the segment is not encrypted. */
export interface OpenedSegmentHeader extends SegmentHeader {
  readonly key: FileKey | null;
}

/** What is known of a segment before its header is read. */
export interface ExpectedSegment extends headers.FileOwner {
  readonly file: string;
  readonly number: number;
  readonly encryption?: AtRestKeys | null;
}

/** The identity that an encrypted segment is bound to. */
export function segmentIdentity(
  segment: headers.FileOwner & { readonly number: number },
): FileIdentity {
  const { clusterId, groupId, number } = segment;
  return { kind: "log", name: segmentFileName(number), clusterId, groupId };
}

/** Zero-padded, as in `00000000000000000007.log`, so that names sort in numeric order. */
export function segmentFileName(number: number): string {
  return `${String(number).padStart(20, "0")}.log`;
}

/** The number in a segment's file name, or null for any other file. */
export function segmentNumberOf(name: string): number | null {
  return /^[0-9]{20}\.log$/.test(name) ? Number(name.slice(0, 20)) : null;
}

/** `envelope` encrypts the header and must belong to this segment only. Throws `limitExceeded` if an ID is too long. */
export function encodeSegmentHeader(
  header: SegmentHeader,
  envelope: FileEnvelope | null = null,
): Uint8Array {
  const clusterId = headers.encodeClusterId(header);
  const hardState = encodeHardState(header.hardState);
  const bytes = new Uint8Array(segmentHeaderBytes);
  const resets = header.resetsLog ? flagResetsLog : 0;
  headers.beginHeader(
    bytes,
    magic,
    formatVersion,
    resets | (envelope === null ? 0 : flagEncrypted),
  );
  writeU32(bytes, 12, header.groupId);
  writeU64(bytes, 16, header.number);
  writeU64(bytes, 24, header.sizeBytes);
  writeU64(bytes, 32, header.firstSequence);
  writeU64(bytes, 40, header.baseIndex);
  writeU64(bytes, 48, header.baseTerm);
  writeU32(bytes, 56, header.salt);
  writeU16(bytes, 60, clusterId.length);
  writeU16(bytes, 62, hardState.length);
  bytes.set(clusterId, clusterIdAt);
  if (envelope === null) bytes.set(hardState, hardStateAt);
  else headers.sealUnderHeader(bytes, hardStateAt, hardState, envelope);
  writeU32(bytes, checksumAt, headerChecksum(bytes));
  writeU32(bytes, endMarkAt, endMark);
  return bytes;
}

/** The identity that an encrypted segment is bound to, or null if this is not the first sector of one. */
export function encryptedSegmentIdentity(sector: Uint8Array): FileIdentity | null {
  if (!headers.hasMagic(sector, magic) || !headers.hasFlag(sector, flagEncrypted)) return null;
  return segmentIdentity({ ...ownerOf(sector), number: readU64(sector, 16) });
}

function ownerOf(bytes: Uint8Array): headers.FileOwner {
  return { clusterId: headers.textAt(bytes, clusterIdAt, 60), groupId: readU32(bytes, 12) };
}

function headerChecksum(bytes: Uint8Array): number {
  return headers.hasFlag(bytes, flagEncrypted)
    ? headers.checksumWithoutSlots(bytes, checksumAt)
    : crc32(bytes.subarray(0, checksumAt));
}

/** Whether the header was never completely written. `sector` is shorter if the file is. */
export function isUnwrittenHeader(sector: Uint8Array): boolean {
  if (sector.every((byte) => byte === 0)) return true;
  if (sector.length < segmentHeaderBytes) return false;
  return readU32(sector, checksumAt) !== headerChecksum(sector) && isCutSegmentHeader(sector);
}

/** Whether the header looks torn, meaning that its first or last bytes are still zero. */
export function isCutSegmentHeader(bytes: Uint8Array): boolean {
  return readU64(bytes, 0) === 0 || readU32(bytes, endMarkAt) === 0;
}

/**
 * Decodes and checks a header.
 *
 * Throws `damaged`, `unknownVersion`, `foreignCluster` or `foreignGroup`, naming the file; and `encrypted`,
 * `notEncrypted`, `missingKey` or `wrongKey`.
 */
export function decodeSegmentHeader(
  bytes: Uint8Array,
  expected: ExpectedSegment,
): OpenedSegmentHeader {
  const place = { file: expected.file, offsetBytes: 0 };
  if (readU32(bytes, checksumAt) !== headerChecksum(bytes) || !headers.hasMagic(bytes, magic)) {
    throw damaged("The header of this log segment does not match its checksum", place);
  }
  headers.checkVersion(
    "This log segment",
    bytes,
    formatVersion,
    flagResetsLog | flagEncrypted,
    place,
  );
  const owner = ownerOf(bytes);
  headers.checkOwner("This log segment", owner, expected, place);
  const number = readU64(bytes, 16);
  if (number !== expected.number) {
    throw damaged(`This file holds log segment ${number}, its name says ${expected.number}`, place);
  }
  const identity = headers.hasFlag(bytes, flagEncrypted) ? segmentIdentity(expected) : null;
  const key = headers.fileKeyOf(bytes, identity, expected.encryption ?? null, place);
  const plain = headers.openUnderHeader(bytes, hardStateAt, readU16(bytes, 62), key);
  if (plain === null) throw notAuthentic("The header of this log segment", place);
  const hardState = decodeHardState(plain);
  if (hardState === undefined) {
    throw damaged("The hard state in the header of this log segment cannot be read", place);
  }
  return {
    number,
    sizeBytes: readU64(bytes, 24),
    ...owner,
    firstSequence: readU64(bytes, 32),
    baseIndex: readU64(bytes, 40),
    baseTerm: readU64(bytes, 48),
    salt: readU32(bytes, 56),
    resetsLog: headers.hasFlag(bytes, flagResetsLog),
    hardState,
    key,
  };
}
