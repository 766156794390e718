/**
 * The layout of an entry in its block. The header consists of little-endian 32-bit words, because it is read through a word view of the
 * chunk.
 *
 *   byte  0       1                 2       4              8                                   12
 *         | flags | encoding | type | epoch | access clock | value length 14 bits | key length 14 bits |
 *
 *   WIDE        | value length | key id | value id |     the word before then holds the key length (32 bits)
 *   HAS_EXPIRY  | expiry in Unix ms, a double       | place in the table of volatile keys |
 *   key bytes, value bytes
 *
 * flags: bit 0 HAS_EXPIRY, bit 1 WIDE, bit 2 COLD, bits 3 to 7 the partition (see entry-store.ts). Type and encoding are one nibble each.
 * An entry is wide when key, value and the longest narrow header do not fit the largest block. Its value then lies in a
 * Buffer of its own (value id), its key in the block, or in a Buffer of its own when it does not fit either (key id,
 * else 0). Whether an entry is wide depends on its lengths only, so equal contents have equal shapes on every node.
 * A cold entry is wide regardless of its lengths. Its value is on disk, so the value id is 0 and a stub follows the key
 *.
 *
 * epoch: the snapshot epoch in which it was last written (see `snapshot-writer.ts`). access clock: see
 * access-clock.ts.
 */
import { BLOCK_BYTES_MAX } from "./arena.ts";
import { KeyspaceError } from "./errors.ts";

export const FLAG_EXPIRY = 1;
export const FLAG_WIDE = 2;
export const FLAG_COLD = 4;
/**
 * The flag bits that hold the key's partition, which maps to its database. Pages, the B-tree nodes of large
 * collections, are entries in partition 0.
 */
export const PARTITION_SHIFT = 3;
export const PARTITION_MASK = 0xf8;
/** The default number of databases in Redis. */
export const DATABASES = 16;
/** The databases from `DATABASES` up to this number are hidden: they hold flushed keys until these are freed (flushed-keys.ts). */
export const PARTITIONS = 32;

export const NARROW_HEADER_BYTES = 12;
const EXPIRY_BYTES = 12;
const WIDE_BYTES = 12;

/** The maximum combined length of key and value in a narrow entry. */
export const NARROW_CONTENT_BYTES_MAX: number =
  BLOCK_BYTES_MAX - NARROW_HEADER_BYTES - EXPIRY_BYTES;
/** The key of a wide entry lies in the block up to this length. */
export const WIDE_INLINE_KEY_BYTES_MAX: number = NARROW_CONTENT_BYTES_MAX - WIDE_BYTES;

/** Word offsets in an entry. */
export const WORD_META = 0;
export const WORD_CLOCK = 1;
export const WORD_LENGTHS = 2;
export const WORD_WIDE_VALUE_LENGTH = 3;
export const WORD_WIDE_KEY_ID = 4;
export const WORD_WIDE_VALUE_ID = 5;
/** Offset of the expiry's first word, narrow and wide. */
export const WORD_EXPIRY_NARROW = 3;
export const WORD_EXPIRY_WIDE = 6;

export const LENGTH_BITS = 14;
export const LENGTH_MASK = 0x3fff;

/** Bytes before the key, by flags. */
export function headerBytes(flags: number): number {
  return 12 + (flags & FLAG_EXPIRY) * 12 + ((flags & FLAG_WIDE) >>> 1) * 12;
}

/** The longest key, in bytes (Redis' limit for a bulk string). */
export const KEY_BYTES_MAX: number = 512 * 1024 * 1024;
/** The longest value: Redis' proto-max-bulk-len, plus space for the prefix and neighbours of such an element in a page. */
export const VALUE_BYTES_MAX: number = 512 * 1024 * 1024 + 64 * 1024;

export const ENCODING_RAW = 0;

/** What is written into the header of a new entry besides its lengths. */
export interface EntryFields {
  database: number;
  /** Encoding in the high nibble, type in the low one. */
  typeByte: number;
  epoch: number;
  accessClock: number;
  /** 0 means no expiry. */
  expireAtMs: number;
}

export const STUB_BYTES = 16;
/** The key and the stub share the entry's block. */
export const COLD_KEY_BYTES_MAX: number = WIDE_INLINE_KEY_BYTES_MAX - STUB_BYTES;

/**
 * The stub that a cold entry holds instead of its value, which is in a segment on disk. All numbers are little-endian.
 *
 *   | length of the value u32 | segment ID u32 | offset in the segment u32 | CRC-32 of the value u32 |
 */
export interface Stub {
  readonly lengthBytes: number;
  readonly segmentId: number;
  readonly offsetBytes: number;
  readonly checksum: number;
}

/** Resolves stubs, and counts the bytes that they refer to. */
export interface StubOwner {
  /** The result must not be modified. Throws COLD_UNREADABLE. `store` identifies the store that has the entry `ref`. */
  read(stub: Stub, ref: number, store: object): Buffer;
  /** An entry with this stub was created. */
  retain(stub: Stub): void;
  /** An entry with this stub was destroyed. */
  release(stub: Stub): void;
}

export function readStub(buffer: Buffer, at: number): Stub {
  return {
    lengthBytes: buffer.readUInt32LE(at),
    segmentId: stubSegmentId(buffer, at),
    offsetBytes: buffer.readUInt32LE(at + 8),
    checksum: buffer.readUInt32LE(at + 12),
  };
}

export function stubSegmentId(buffer: Buffer, at: number): number {
  return buffer.readUInt32LE(at + 4);
}

export function writeStub(stub: Stub, buffer: Buffer, at: number): void {
  buffer.writeUInt32LE(stub.lengthBytes, at);
  buffer.writeUInt32LE(stub.segmentId, at + 4);
  buffer.writeUInt32LE(stub.offsetBytes, at + 8);
  buffer.writeUInt32LE(stub.checksum, at + 12);
}

/** Throws BAD_EXPIRY unless it is 0 (none) or a positive, finite time in Unix ms. */
export function checkExpiry(expireAtMs: number): void {
  if (!(expireAtMs >= 0 && expireAtMs < Infinity)) {
    throw new KeyspaceError("BAD_EXPIRY", `an expiry of ${expireAtMs} ms is not a point in time`);
  }
}

/** Throws TOO_LONG. */
export function checkKeyLength(length: number): void {
  if (length > KEY_BYTES_MAX) throw tooLong("key", length, KEY_BYTES_MAX);
}

/** Throws TOO_LONG. */
export function checkValueLength(length: number): void {
  if (length > VALUE_BYTES_MAX) throw tooLong("value", length, VALUE_BYTES_MAX);
}

function tooLong(what: string, length: number, limit: number): KeyspaceError {
  return new KeyspaceError("TOO_LONG", `a ${what} of ${length} bytes, the limit is ${limit}`);
}
