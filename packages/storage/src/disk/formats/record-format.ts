/**
 * A log record holds the data of one fdatasync. The next record is written only after that sync, so an intact record after an invalid
 * one proves that the invalid one was durable, and is corrupt, not torn.
 *
 *    0        64                                             extent (a multiple of 64)
 *    +--------+------------------+------------+---- .. ----+----------+
 *    | header | entries          | hard state | zeros      | end mark |
 *    +--------+------------------+------------+---- .. ----+----------+
 *             |<--------- bodySize ---------->|            |<-- 4 --->|
 *
 * Records start at multiples of 64, so a header never straddles two sectors. The header:
 *
 *    0   magic u32                        36  position in the file u32
 *    4   version u8                       40  CRC-32 of the body u32
 *    5   flags u8 (bit 0: seal,           44  header checksum of the record before u32
 *        bit 1: encrypted)                48  salt of the encryption (8); zero without
 *    6   hardStateSize u16
 *    8   sequence u64                     56  CRC-32 of bytes 0..55, started with the salt
 *    16  index of the first entry u64     60  end mark (4), no byte of it zero
 *    24  number of entries u32
 *    28  bodySize u32
 *    32  segment number, low 32 bits u32
 *
 * The header's checksum covers the body's checksum. Sequence numbers increase by one per record, across segments. A seal is a record
 * without content, which marks that the log continues in the next segment. A crash can leave it missing, so it is not part of the
 * checksum chain.
 *
 * In an encrypted segment every record, a seal too, has the flag and a body of ciphertext and tag.
 */
import { crc32 } from "node:zlib";
import type { Index } from "@ferrite/raft";
import { tagBytes, beginEncryption, nonceBytes, unseal } from "../encryption/aead.ts";
import { readU16, readU32, readU64, writeU16, writeU32, writeU64 } from "../little-endian.ts";
import { createSecretKey, type KeyObject } from "node:crypto";
import { fileContextBytes, type FileKey, type RandomBytes } from "../encryption/file-envelope.ts";

export const recordHeaderBytes = 64;
export const recordAlignmentBytes = 64;
/** Longest body of a record: 1 GiB. One write that is larger is refused. */
export const recordBodyBytesMax = 1024 * 1024 * 1024;

const recordMagic = 0x43_45_52_46;
const recordVersion = 1;
const flagSeal = 1;
const flagEncrypted = 2;
const knownFlags = flagSeal | flagEncrypted;
const endMark = 0xe7_c3_a5_9c;
const endMarkBytes = 4;
const headerChecksumAt = 56;
const headerEndMarkAt = 60;

/** The header fields that the writer supplies. The others are computed from the bytes. */
export interface RecordFields extends Omit<RecordHeader, ComputedField> {
  /** The size before encryption. */
  readonly bodyBytes: number;
  readonly salt: number;
}

type ComputedField = "version" | "flags" | "encrypted" | "bodyChecksum" | "checksum";

/** A record that is ready to be written, and its header checksum. */
export interface FinishedRecord {
  readonly bytes: Uint8Array;
  readonly checksum: number;
}

export interface RecordHeader {
  readonly version: number;
  readonly flags: number;
  readonly seal: boolean;
  readonly encrypted: boolean;
  readonly sequence: number;
  readonly firstIndex: Index;
  readonly entryCount: number;
  /** The stored size, including the tag. */
  readonly bodyBytes: number;
  readonly hardStateBytes: number;
  readonly segmentNumber: number;
  readonly position: number;
  readonly bodyChecksum: number;
  readonly previousChecksum: number;
  readonly checksum: number;
}

/** Bytes of a body as it is stored. */
export function storedBodyBytes(bodyBytes: number, isEncrypted: boolean): number {
  return isEncrypted ? bodyBytes + tagBytes : bodyBytes;
}

/** The space that a record takes in the file, given the stored size of its body. */
export function recordExtentBytes(bodyBytes: number): number {
  const bytes = recordHeaderBytes + bodyBytes + endMarkBytes;
  return Math.ceil(bytes / recordAlignmentBytes) * recordAlignmentBytes;
}

/** The space reserved at the end of every segment for its seal, encrypted or not. */
export const sealExtentBytes = recordExtentBytes(tagBytes);

/**
 * Adds the header, padding and end mark to a record. `bytes` must have the length of the extent, with the body at `recordHeaderBytes`.
 * A `sealer` encrypts the body in place. Returns the header's checksum, which the next record repeats.
 */
export function finishRecord(
  bytes: Uint8Array,
  fields: RecordFields,
  sealer: RecordSealer | null = null,
): number {
  const bodyBytes = storedBodyBytes(fields.bodyBytes, sealer !== null);
  const bodyEnd = recordHeaderBytes + bodyBytes;
  bytes.fill(0, bodyEnd, bytes.length - endMarkBytes);
  writeU32(bytes, bytes.length - endMarkBytes, endMark);
  writeU32(bytes, 0, recordMagic);
  bytes[4] = recordVersion;
  bytes[5] = (fields.seal ? flagSeal : 0) | (sealer === null ? 0 : flagEncrypted);
  writeU16(bytes, 6, fields.hardStateBytes);
  writeU64(bytes, 8, fields.sequence);
  writeU64(bytes, 16, fields.firstIndex);
  writeU32(bytes, 24, fields.entryCount);
  writeU32(bytes, 28, bodyBytes);
  writeU32(bytes, 32, fields.segmentNumber % 4_294_967_296);
  writeU32(bytes, 36, fields.position);
  writeU32(bytes, 44, fields.previousChecksum);
  writeU64(bytes, 48, 0);
  sealer?.seal(bytes, fields.bodyBytes);
  writeU32(bytes, 40, crc32(bytes.subarray(recordHeaderBytes, bodyEnd)));
  const checksum = crc32(bytes.subarray(0, headerChecksumAt), fields.salt);
  writeU32(bytes, headerChecksumAt, checksum);
  writeU32(bytes, headerEndMarkAt, endMark);
  return checksum;
}

/** The header at `at`, or null when its magic or its checksum is wrong. */
export function readRecordHeader(bytes: Uint8Array, at: number, salt: number): RecordHeader | null {
  if (readU32(bytes, at) !== recordMagic) {
    return null;
  }
  const checksum = readU32(bytes, at + headerChecksumAt);
  if (crc32(bytes.subarray(at, at + headerChecksumAt), salt) !== checksum) {
    return null;
  }
  const flags = bytes[at + 5];
  return {
    version: bytes[at + 4],
    flags,
    seal: (flags & flagSeal) !== 0,
    encrypted: (flags & flagEncrypted) !== 0,
    hardStateBytes: readU16(bytes, at + 6),
    sequence: readU64(bytes, at + 8),
    firstIndex: readU64(bytes, at + 16),
    entryCount: readU32(bytes, at + 24),
    bodyBytes: readU32(bytes, at + 28),
    segmentNumber: readU32(bytes, at + 32),
    position: readU32(bytes, at + 36),
    bodyChecksum: readU32(bytes, at + 40),
    previousChecksum: readU32(bytes, at + 44),
    checksum,
  };
}

/** Whether this release supports the record's version and flags. */
export function isKnownRecord(header: RecordHeader): boolean {
  return header.version === recordVersion && (header.flags & ~knownFlags) === 0;
}

export function bodyChecksumFits(bytes: Uint8Array, at: number, header: RecordHeader): boolean {
  const start = at + recordHeaderBytes;
  return crc32(bytes.subarray(start, start + header.bodyBytes)) === header.bodyChecksum;
}

/*
 * Encrypts and decrypts the bodies of log records. The tag follows the ciphertext inside the body, so the body's checksum covers both,
 * and a torn write can be detected without a key:
 *
 *    0        64                                       extent
 *    +--------+--------------------+----------+---- .. ----+----------+
 *    | header | entries, hard state| tag (16) | zeros      | end mark |
 *    +--------+--------------------+----------+---- .. ----+----------+
 *             |<---- encrypted --->|
 *             |<---------- bodySize --------->|
 *
 *    nonce (12): salt of this opening (8, first bit set) | low 32 bits of the record's sequence
 *    AAD:        the file's context (32) | header bytes 0..55, the body's checksum as zeros
 *
 * Nonces are unique under a data key, which belongs to one segment. The sequence number alone is not enough, because a torn record is
 * erased at the next start, and its sequence number is reused for other data. Each opening of a segment for writing therefore draws a
 * salt of 63 random bits. Within an opening, sequence numbers only grow (a failed write is retried with identical bytes or stops the
 * log), and a segment has fewer than 2^32 records. Two openings draw the same salt with probability 2^-63. A counter stored in the file
 * would repeat if an older copy of the disk were restored; a random salt does not. The segment header's nonce has its first bit clear
 * (segment-format.ts).
 */

/** Bytes of a record's header that the tag covers: all but its own checksum and end mark. */
const coveredHeaderBytes = 56;
const sequenceAt = 8;
const sequenceBytes = 4;
const bodyChecksumAt = 40;
const saltAt = 48;
const saltBytes = 8;
/** Long bodies are encrypted in pieces of this size, so that each is copied back while it is still in the CPU cache. */
const pieceBytes = 128 * 1024;

/** The key, nonce and AAD for a record. The arrays are reused for each record. */
class RecordParameters {
  readonly key: KeyObject;
  readonly nonce: Uint8Array = new Uint8Array(nonceBytes);
  readonly aad: Uint8Array = new Uint8Array(fileContextBytes + coveredHeaderBytes);

  constructor(key: FileKey) {
    this.key = createSecretKey(key.bytes);
    this.aad.set(key.context, 0);
  }

  /** Derives the nonce and AAD from a header that is complete except for its checksums. */
  take(header: Uint8Array): this {
    this.aad.set(header.subarray(0, coveredHeaderBytes), fileContextBytes);
    this.aad.fill(0, fileContextBytes + bodyChecksumAt, fileContextBytes + bodyChecksumAt + 4);
    this.nonce.set(header.subarray(saltAt, saltAt + saltBytes), 0);
    this.nonce.set(header.subarray(sequenceAt, sequenceAt + sequenceBytes), saltBytes);
    return this;
  }
}

/** Encrypts the records that are written to a segment between opening and closing it. */
export class RecordSealer {
  readonly #parameters: RecordParameters;
  readonly #salt: Uint8Array;

  constructor(key: FileKey, randomBytes: RandomBytes) {
    this.#parameters = new RecordParameters(key);
    this.#salt = Uint8Array.from(randomBytes(saltBytes));
    this.#salt[0] |= 0x80;
  }

  /**
   * Encrypts the body in place and appends the tag. The header must be complete except for the checksums and the salt, which this
   * method writes.
   */
  seal(record: Uint8Array, bodyBytes: number): void {
    record.set(this.#salt, saltAt);
    const cipher = beginEncryption(this.#parameters.take(record));
    const bodyEnd = recordHeaderBytes + bodyBytes;
    for (let at = recordHeaderBytes; at < bodyEnd; at += pieceBytes) {
      record.set(cipher.update(record.subarray(at, Math.min(at + pieceBytes, bodyEnd))), at);
    }
    cipher.final();
    record.set(cipher.getAuthTag(), bodyEnd);
  }
}

/** Decrypts the records of one segment. */
export class RecordOpener extends RecordParameters {
  /** Returns a plaintext copy of `body`, which ends with the tag, or null if authentication fails. */
  open(header: Uint8Array, body: Uint8Array): Uint8Array | null {
    return unseal(this.take(header), body);
  }
}
