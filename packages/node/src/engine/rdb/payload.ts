/**
 * The payload of DUMP and RESTORE:
 *
 *   | type | value | format version u16 | CRC-64 of all preceding bytes |
 */
import { Crc64 } from "./crc64.ts";
import { STREAM_8_6 } from "./stream-reader.ts";

/** RDB versions. A payload has the oldest one that knows its type. */
export const REDIS_7_0 = 10;
export const REDIS_7_4 = 12;
export const REDIS_8_6 = 13;
/** The newest version that is read. Later ones may give the same bytes another meaning. */
export const REDIS_8_8 = 14;
/** The first RDB type for hashes with expiring fields. */
const EXPIRING_HASH_MIN = 22;
const CHECKSUM_BYTES = 8;
const FOOTER_BYTES: number = 2 + CHECKSUM_BYTES;

/** The footer for a type and value. */
export function payloadFooter(value: Uint8Array): Buffer {
  if (value[0] >= STREAM_8_6)
    return footerOf(value, value[0] === STREAM_8_6 ? REDIS_8_6 : REDIS_8_8);
  return footerOf(value, value[0] < EXPIRING_HASH_MIN ? REDIS_7_0 : REDIS_7_4);
}

export function footerOf(content: Uint8Array, version: number): Buffer {
  const footer = Buffer.alloc(FOOTER_BYTES);
  footer.writeUInt16LE(version, 0);
  checksumOf(content, footer.subarray(0, 2)).copy(footer, 2);
  return footer;
}

/** The type and value, or null if the version or checksum is wrong. */
export function payloadContent(payload: Buffer, versionMax: number = REDIS_8_8): Buffer | null {
  const content = checkedContent(payload, versionMax);
  return content === null || content.length === 0 ? null : content;
}

/** The bytes before the footer, possibly none; null if the version or checksum is wrong. */
export function checkedContent(payload: Buffer, versionMax: number): Buffer | null {
  const end = payload.length - FOOTER_BYTES;
  if (end < 0 || payload.readUInt16LE(end) > versionMax) return null;
  const checksum = checksumOf(payload.subarray(0, end), payload.subarray(end, end + 2));
  return checksum.equals(payload.subarray(end + 2)) ? payload.subarray(0, end) : null;
}

function checksumOf(value: Uint8Array, version: Uint8Array): Buffer {
  const checksum = new Crc64();
  checksum.update(value, 0, value.length);
  checksum.update(version, 0, version.length);
  return checksum.digest();
}
