/**
 * What the headers of all file formats share. Each starts with a magic (8), a version u16 and flags u16. An encrypted file has its key
 * slots in the first sector (file-envelope.ts).
 */
import { crc32 } from "node:zlib";
import { nonceBytes, seal, tagBytes, unseal, type AeadParameters } from "../encryption/aead.ts";
import {
  keySlotsAt,
  keySlotsEnd,
  openKeySlot,
  type AtRestKeys,
  type FileEnvelope,
  type FileKey,
  type FileIdentity,
} from "../encryption/file-envelope.ts";
import { notEncrypted, StorageError, type StorageErrorPlace } from "../errors.ts";
import { readU16, writeU16 } from "../little-endian.ts";

/** A crash leaves each aligned piece of this size old or new, never a mixture. */
export const sectorBytes = 512;
/** Longest cluster id, in bytes of UTF-8. */
export const clusterIdBytesMax = 64;

/** The tag of `sealUnderHeader` follows the key slots. */
const tagAt = keySlotsEnd;

export interface FileOwner {
  readonly clusterId: string;
  readonly groupId: number;
}

export function beginHeader(
  bytes: Uint8Array,
  magic: Uint8Array,
  formatVersion: number,
  flags: number,
): void {
  bytes.set(magic, 0);
  writeU16(bytes, 8, formatVersion);
  writeU16(bytes, 10, flags);
}

export function hasMagic(bytes: Uint8Array, magic: Uint8Array): boolean {
  return magic.every((byte, i) => bytes[i] === byte);
}

export function hasFlag(bytes: Uint8Array, flag: number): boolean {
  return (readU16(bytes, 10) & flag) !== 0;
}

/** Decodes the text at `at`, whose length is the u16 at `sizeAt`. */
export function textAt(bytes: Uint8Array, at: number, sizeAt: number): string {
  return new TextDecoder().decode(bytes.subarray(at, at + readU16(bytes, sizeAt)));
}

/** Throws `limitExceeded` if the cluster ID is too long. */
export function encodeClusterId({ clusterId }: FileOwner): Uint8Array {
  const bytes = Buffer.from(clusterId);
  if (bytes.length <= clusterIdBytesMax) return bytes;
  throw new StorageError(
    "limitExceeded",
    `The cluster id has ${bytes.length} bytes; at most ${clusterIdBytesMax} can be stored`,
  );
}

/** The CRC-32 up to `end`. It excludes the key slots, which have their own checksums because a rewrap changes them alone. */
export function checksumWithoutSlots(bytes: Uint8Array, end: number): number {
  return crc32(bytes.subarray(keySlotsEnd, end), crc32(bytes.subarray(0, keySlotsAt)));
}

/** Throws `unknownVersion`, with a message that starts with `subject`. */
export function checkVersion(
  subject: string,
  bytes: Uint8Array,
  formatVersion: number,
  knownFlags: number,
  place: StorageErrorPlace,
): void {
  const version = readU16(bytes, 8);
  const flags = readU16(bytes, 10);
  if (version === formatVersion && (flags & ~knownFlags) === 0) return;
  throw new StorageError(
    "unknownVersion",
    `${subject} has format version ${version} with flags ${flags}; this program reads version ` +
      `${formatVersion} with flags up to ${knownFlags}. Start the version that wrote it`,
    { place },
  );
}

/** Throws `foreignCluster` or `foreignGroup`, with a message that starts with `subject`. */
export function checkOwner(
  subject: string,
  found: FileOwner,
  expected: FileOwner,
  place: StorageErrorPlace,
): void {
  if (found.clusterId !== expected.clusterId) {
    throw new StorageError(
      "foreignCluster",
      `${subject} belongs to cluster ${found.clusterId}, this node to ${expected.clusterId}. Start the node with its own data directory`,
      { place },
    );
  }
  if (found.groupId !== expected.groupId) {
    throw new StorageError(
      "foreignGroup",
      `${subject} belongs to group ${found.groupId}, expected was ${expected.groupId}. Put the file back where it came from`,
      { place },
    );
  }
}

/** Returns the data key, or null for a plain file, whose `identity` is null. Throws `notEncrypted`, or as `openKeySlot` does. */
export function fileKeyOf(
  sector: Uint8Array,
  identity: FileIdentity | null,
  keys: AtRestKeys | null,
  place: StorageErrorPlace,
): FileKey | null {
  if (identity !== null) return openKeySlot(sector, identity, { keys, file: place.file }).key;
  if (keys !== null && !keys.acceptsPlainFiles) throw notEncrypted(place);
  return null;
}

/** Stores the key slot, and `plain` encrypted at `at`. The tag also authenticates the header up to `at` or the key slots, whichever is first. */
export function sealUnderHeader(
  bytes: Uint8Array,
  at: number,
  plain: Uint8Array,
  envelope: FileEnvelope,
): void {
  bytes.set(envelope.slot, keySlotsAt);
  const sealed = seal(parametersOf(bytes, at, envelope.key), plain);
  bytes.set(sealed.subarray(0, plain.length), at);
  bytes.set(sealed.subarray(plain.length), tagAt);
}

/** The inverse of `sealUnderHeader`. Without a key, it returns the stored bytes. Returns null if authentication fails. */
export function openUnderHeader(
  bytes: Uint8Array,
  at: number,
  sizeBytes: number,
  key: FileKey | null,
): Uint8Array | null {
  const stored = bytes.subarray(at, at + sizeBytes);
  if (key === null) return stored;
  const tag = bytes.subarray(tagAt, tagAt + tagBytes);
  return unseal(parametersOf(bytes, at, key), Buffer.concat([stored, tag]));
}

/** A zero nonce is safe, because a data key encrypts only one such message. */
function parametersOf(bytes: Uint8Array, at: number, key: FileKey): AeadParameters {
  const aad = Buffer.concat([key.context, bytes.subarray(0, Math.min(at, keySlotsAt))]);
  return { key: key.bytes, nonce: new Uint8Array(nonceBytes), aad };
}
