/**
 * The format of a keyspace snapshot. All numbers are little-endian.
 *
 *   start    | "FKS" | version | number of entries, 64 bits |                                         12 bytes
 *   entry    | kind | encoding, type | key length u32 | value length u32 | (2: expiry) | key | value |
 *   end      | 255 |
 *
 * Version 1 holds only keys. Version 2 adds a second section of the same form, after the end mark, for the pages of collections. Version 3
 * also allows keys in databases other than 0.
 * Version 4 also has flushed keys that are not freed yet, in the hidden databases 16 to 31.
 * Version 5 also has cold entries, whose value is a stub (entry-layout.ts). The segments that they name are restored first.
 * Version 6 also has cold pages, which are leaves.
 * From feature level 10, stream heads and consumers may be longer in any version; older releases refuse such a snapshot by its level.
 *
 * kind: bits 0 and 1 are 1 without and 2 with expiry (a double, Unix ms), and bit 2 marks a cold entry.
 * The high half is the database, to which bit 3 adds 16.
 * The access clock is local to a node and is not stored. There is no checksum, because the snapshot store protects the whole file.
 */
export const MAGIC_BYTES: readonly number[] = [0x46, 0x4b, 0x53];
export const FORMAT_VERSION = 6;
export const FORMAT_VERSION_WITHOUT_COLD_PAGES = 5;
export const FORMAT_VERSION_WITHOUT_COLD_VALUES = 4;
export const FORMAT_VERSION_WITHOUT_FLUSHED_KEYS = 3;
const FORMAT_VERSION_OF_ONE_DATABASE = 2;
export const FORMAT_VERSION_WITHOUT_PAGES = 1;
export const START_BYTES = 12;

export const KIND_ENTRY = 1;
export const KIND_ENTRY_WITH_EXPIRY = 2;
export const KIND_END = 255;
export const KIND_MASK = 0x03;
export const KIND_COLD = 0x04;

export function kindBitsOf(database: number): number {
  return ((database & 0x0f) << 4) | ((database & 0x10) >>> 1);
}

export function databaseOfKind(kind: number): number {
  return (kind >>> 4) | ((kind & 0x08) << 1);
}

export const RECORD_HEADER_BYTES = 10;
const RECORD_EXPIRY_BYTES = 8;
export const RECORD_HEADER_BYTES_MAX: number = RECORD_HEADER_BYTES + RECORD_EXPIRY_BYTES;

export const OFFSET_COUNT = 4;
export const OFFSET_TYPE = 1;
export const OFFSET_KEY_LENGTH = 2;
export const OFFSET_VALUE_LENGTH = 6;
export const OFFSET_EXPIRY = 10;

/** Chooses the oldest format that can represent a state with these counts, so that older releases can read the snapshot. */
export function formatVersionOf(counts: {
  readonly coldPages: number;
  readonly coldValues: number;
  readonly flushedKeys: number;
  readonly keysOutsideDatabase0: number;
  readonly pages: number;
}): number {
  if (counts.coldPages > 0) return FORMAT_VERSION;
  if (counts.coldValues > 0) return FORMAT_VERSION_WITHOUT_COLD_PAGES;
  if (counts.flushedKeys > 0) return FORMAT_VERSION_WITHOUT_COLD_VALUES;
  if (counts.keysOutsideDatabase0 > 0) return FORMAT_VERSION_WITHOUT_FLUSHED_KEYS;
  return counts.pages === 0 ? FORMAT_VERSION_WITHOUT_PAGES : FORMAT_VERSION_OF_ONE_DATABASE;
}
