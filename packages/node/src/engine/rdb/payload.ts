/**
 * The payload of DUMP and RESTORE:
 *
 *   | type | value | format version u16 | CRC-64 of all preceding bytes |
 */
import { Crc64 } from "./crc64.ts";
import { EXPIRING_PACKED_SET, TEMPLATE_HASH_PACKED, VALKEY_EXPIRING_HASH } from "./value-reader.ts";
import { STREAM_8_6 } from "./stream-reader.ts";
import { RdbValueError, ValueInput } from "./value-input.ts";
import { ValueOutput } from "./value-output.ts";

const LIBRARY = 0xf5;
/** The format of Redis 7.0's release candidates. */
const EARLY_LIBRARY = 0xf6;
const CODE_BYTES_MAX = 512 * 1024 * 1024;

/**
 * The payload of FUNCTION DUMP and FUNCTION RESTORE: an opcode and the source for each library, as in RDB files, and
 * then the footer.
 *
 *   | 0xf5 | string | 0xf5 | string | ... | version of the format u16 | CRC-64 of all before |
 * `codes` are byte strings.
 */
export function dumpLibraries(codes: readonly string[]): Buffer {
  const output = new ValueOutput();
  for (const code of codes) {
    output.byte(LIBRARY);
    output.string(Buffer.from(code, "latin1"));
  }
  output.raw(footerOf(output.bytes, REDIS_7_0));
  return output.bytes;
}

/** Returns the source of each library, or Redis's error text. */
export function readLibraries(
  payload: Buffer,
  asRelease03: boolean,
  beforeUnpacking?: (length: number) => void,
): readonly string[] | string {
  const content = checkedContent(payload, asRelease03);
  if (content === null) return "ERR DUMP payload version or checksum are wrong";
  const input = new ValueInput(content, CODE_BYTES_MAX, beforeUnpacking);
  const codes: string[] = [];
  try {
    while (!input.isAtEnd) {
      const [type] = input.take(1);
      if (type === EARLY_LIBRARY) return "ERR Failed loading library name";
      if (type !== LIBRARY) return "ERR given type is not a function";
      codes.push(input.string().toString("latin1"));
    }
  } catch (error) {
    if (error instanceof RdbValueError) return "ERR Failed loading library payload";
    throw error;
  }
  return codes;
}

/** RDB versions. A payload has the oldest one that knows its type. */
export const REDIS_7_0 = 10;
const REDIS_7_4 = 12;
const REDIS_8_6 = 13;
const REDIS_8_8 = 14;
const REDIS_8_10 = 15;
const REDIS_8_12 = 17;
/** Valkey numbers its versions from here. Its types from `VALKEY_EXPIRING_HASH` on are not those of Redis. */
const VALKEY_9_0 = 80;
const CHECKSUM_BYTES = 8;
const FOOTER_BYTES = 2 + CHECKSUM_BYTES;

/** The footer for a type and value. */
export function payloadFooter(value: Uint8Array): Buffer {
  return footerOf(value, versionOf(value[0]));
}

function versionOf(type: number): number {
  if (type < VALKEY_EXPIRING_HASH) return REDIS_7_0;
  if (type === VALKEY_EXPIRING_HASH) return VALKEY_9_0;
  if (type < STREAM_8_6) return REDIS_7_4;
  if (type === STREAM_8_6) return REDIS_8_6;
  if (type >= EXPIRING_PACKED_SET) return REDIS_8_12;
  return type < TEMPLATE_HASH_PACKED ? REDIS_8_8 : REDIS_8_10;
}

export function footerOf(content: Uint8Array, version: number): Buffer {
  const footer = Buffer.alloc(FOOTER_BYTES);
  footer.writeUInt16LE(version, 0);
  const checksum = new Crc64();
  checksum.update(content, 0, content.length);
  checksum.update(footer, 0, 2);
  return checksum.digest(footer, 2);
}

/**
 * The type and value, or null if the checksum is wrong or the type belongs to the other server than the version. See
 * `checkedContent`.
 */
export function payloadContent(payload: Buffer, asRelease03 = false): Buffer | null {
  const content = checkedContent(payload, asRelease03);
  if (content === null || content.length === 0) return null;
  const [type] = content;
  const isValkey = payload.readUInt16LE(content.length) >= VALKEY_9_0;
  return type < VALKEY_EXPIRING_HASH || isValkey === (type === VALKEY_EXPIRING_HASH)
    ? content
    : null;
}

/**
 * The bytes before the footer, possibly none, or null if the checksum is wrong. A new version only adds types, so every
 * version is accepted. As in Redis 8.8, a checksum of zero means that there is none. With `asRelease03`, the checksum
 * is required and the version must be that of Redis 8.6 or older.
 */
export function checkedContent(payload: Buffer, asRelease03: boolean): Buffer | null {
  const end = payload.length - FOOTER_BYTES;
  if (end < 0 || (asRelease03 && payload.readUInt16LE(end) > REDIS_8_6)) return null;
  const content = payload.subarray(0, end);
  const checksum = new Crc64();
  // The checksum of no bytes is zero.
  if (!asRelease03 && checksum.matches(payload, end + 2)) return content;
  checksum.update(payload, 0, end + 2);
  return checksum.matches(payload, end + 2) ? content : null;
}
