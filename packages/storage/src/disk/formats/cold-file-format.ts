/**
 * The file of one segment of cold values, named `values-<id>-<size>-<CRC-32 in hexadecimal>`:
 *
 *    0          512
 *    +----------+-------------------------------------------+
 *    | header   | the segment's bytes                       |
 *    +----------+-------------------------------------------+
 *
 *    header:  0 magic "FERRCLD1" (8)   8 version u16   10 flags u16   12 group id u32   16 segment id u32
 *             20 segment size u32   24 segment CRC-32 u32   28 clusterIdSize u16   32 cluster id (64)
 *             280 key slots (file-envelope.ts)   508 CRC-32 of bytes 0..279 and 424..507
 *
 * The body has no checksums of its own, because the keyspace holds one for each value and the name one for the segment.
 *
 * Flag 0 means that the file is encrypted. The body then consists of AES-256-GCM blocks of 16 KiB; the last may be shorter:
 *
 *    0          512              512 + 16400
 *    +----------+---------+------+---------+------+-----
 *    | header   | block 0 | tag  | block 1 | tag  | ...
 *    +----------+---------+------+---------+------+-----
 *
 *    nonce (12):  number of the block u32 | zeros        AAD: the file's context (file-envelope.ts)
 *
 * Nonces never repeat, because each file is written once under its own data key. The context covers the name, and thereby the size.
 */
import type { ColdSegment } from "../../keyspace/cold/cold-segments.ts";
import {
  beginEncryption,
  nonceBytes,
  tagBytes,
  unseal,
  type AeadParameters,
} from "../encryption/aead.ts";
import {
  keySlotsAt,
  type AtRestKeys,
  type FileEnvelope,
  type FileKey,
  type FileIdentity,
} from "../encryption/file-envelope.ts";
import { StorageError } from "../errors.ts";
import { readU32, writeU16, writeU32 } from "../little-endian.ts";
import * as headers from "./file-header.ts";

export const coldBlockBytes = 16 * 1024;

const formatVersion = 1;
const magic = Buffer.from("FERRCLD1");
const flagEncrypted = 1;
const clusterIdAt = 32;
const headerChecksumAt = 508;

export function coldFileName({ id, sizeBytes, checksum }: ColdSegment): string {
  const number = String(id).padStart(10, "0");
  return `values-${number}-${sizeBytes}-${checksum.toString(16).padStart(8, "0")}`;
}

/** The segment that a finished or unfinished file holds, or null for any other name. */
export function parseColdFileName(
  name: string,
): { readonly segment: ColdSegment; readonly isTemporary: boolean } | null {
  const match = /^values-([0-9]{10})-([1-9][0-9]{0,9})-([0-9a-f]{8})(\.[0-9]+\.tmp)?$/.exec(name);
  if (match === null) return null;
  const [, id, size, checksum, suffix] = match;
  return {
    segment: { id: Number(id), sizeBytes: Number(size), checksum: Number(`0x${checksum}`) },
    isTemporary: suffix !== undefined,
  };
}

export function coldIdentity(
  { clusterId, groupId }: headers.FileOwner,
  segment: ColdSegment,
): FileIdentity {
  return { kind: "cold", name: coldFileName(segment), clusterId, groupId };
}

/** The identity that an encrypted file of cold values is bound to, or null if this is not the first sector of one. */
export function encryptedColdIdentity(sector: Uint8Array, path: string): FileIdentity | null {
  const name = parseColdFileName(path.slice(path.lastIndexOf("/") + 1));
  return name !== null && headers.hasMagic(sector, magic) && headers.hasFlag(sector, flagEncrypted)
    ? coldIdentity(ownerOf(sector), name.segment)
    : null;
}

/** The length of a file that holds the first `bodyBytes` of a segment. At the start of a block, this is the block's position. */
export function coldFileBytes(bodyBytes: number, isEncryptedFile: boolean): number {
  const tags = isEncryptedFile ? Math.ceil(bodyBytes / coldBlockBytes) : 0;
  return headers.sectorBytes + bodyBytes + tags * tagBytes;
}

export function encodeColdHeader(
  owner: headers.FileOwner,
  segment: ColdSegment,
  envelope: FileEnvelope | null,
): Uint8Array {
  const clusterId = headers.encodeClusterId(owner);
  const sector = new Uint8Array(headers.sectorBytes);
  headers.beginHeader(sector, magic, formatVersion, envelope === null ? 0 : flagEncrypted);
  writeU32(sector, 12, owner.groupId);
  writeU32(sector, 16, segment.id);
  writeU32(sector, 20, segment.sizeBytes);
  writeU32(sector, 24, segment.checksum);
  writeU16(sector, 28, clusterId.length);
  sector.set(clusterId, clusterIdAt);
  if (envelope !== null) sector.set(envelope.slot, keySlotsAt);
  writeU32(sector, headerChecksumAt, headers.checksumWithoutSlots(sector, headerChecksumAt));
  return sector;
}

/**
 * Validates the header, and returns the data key, or null for a plain file. Throws `damaged`, `unknownVersion`, `foreignCluster`,
 * `foreignGroup`, `encrypted`, `notEncrypted`, `missingKey` or `wrongKey`, naming the file.
 */
export function decodeColdHeader(
  sector: Uint8Array,
  expected: headers.FileOwner & {
    readonly segment: ColdSegment;
    readonly file: string;
    readonly keys: AtRestKeys | null;
  },
): FileKey | null {
  const { segment, file, keys } = expected;
  const place = { file, offsetBytes: 0 };
  const isIntact =
    sector.length === headers.sectorBytes &&
    headers.hasMagic(sector, magic) &&
    readU32(sector, headerChecksumAt) === headers.checksumWithoutSlots(sector, headerChecksumAt);
  if (!isIntact) throw corruptColdFile("has a corrupt header", file, 0);
  headers.checkVersion("This file of cold values", sector, formatVersion, flagEncrypted, place);
  const { clusterId, groupId } = ownerOf(sector);
  if (clusterId !== expected.clusterId || groupId !== expected.groupId) {
    throw new StorageError(
      clusterId === expected.clusterId ? "foreignGroup" : "foreignCluster",
      `This file of cold values belongs to group ${groupId} of cluster ${clusterId}, not to group ` +
        `${expected.groupId} of cluster ${expected.clusterId}`,
      { place },
    );
  }
  const isNamedSegment =
    readU32(sector, 16) === segment.id &&
    readU32(sector, 20) === segment.sizeBytes &&
    readU32(sector, 24) === segment.checksum;
  if (!isNamedSegment) throw corruptColdFile("holds another segment than its name says", file, 16);
  const identity = headers.hasFlag(sector, flagEncrypted) ? coldIdentity(expected, segment) : null;
  return headers.fileKeyOf(sector, identity, keys, place);
}

/** Encrypts a part of a segment that begins at `offsetBytes`, the start of a block. No block may be encrypted twice with one key. */
export function sealColdBlocks(key: FileKey, offsetBytes: number, plain: Uint8Array): Uint8Array {
  const parts: Uint8Array[] = [];
  for (let at = 0; at < plain.length; at += coldBlockBytes) {
    const cipher = beginEncryption(blockParameters(key, offsetBytes + at));
    parts.push(cipher.update(plain.subarray(at, at + coldBlockBytes)));
    cipher.final();
    parts.push(cipher.getAuthTag());
  }
  return Buffer.concat(parts);
}

/** Decrypts the block that begins at `offsetBytes` of the segment and at the start of `stored`. Returns null if it is not authentic. */
export function openColdBlock(
  key: FileKey,
  offsetBytes: number,
  stored: Uint8Array,
): Uint8Array | null {
  return unseal(blockParameters(key, offsetBytes), stored.subarray(0, coldBlockBytes + tagBytes));
}

/** Unlike `damaged`, this gives no advice to the operator, because a node fetches a corrupt segment from a peer by itself. */
export function corruptColdFile(what: string, file: string, offsetBytes: number): StorageError {
  return new StorageError("damaged", `This file of cold values ${what}`, {
    place: { file, offsetBytes },
  });
}

function blockParameters(key: FileKey, offsetBytes: number): AeadParameters {
  const nonce = new Uint8Array(nonceBytes);
  writeU32(nonce, 0, offsetBytes / coldBlockBytes);
  return { key: key.bytes, nonce, aad: key.context };
}

function ownerOf(sector: Uint8Array): headers.FileOwner {
  return { clusterId: headers.textAt(sector, clusterIdAt, 28), groupId: readU32(sector, 12) };
}
