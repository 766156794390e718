/**
 * Sealed files are small encrypted files that are read and written in one piece, such as the ACL file and backups of settings.
 *
 *    0        512                   512 + sizeBytes
 *    +--------+---------------------+
 *    | header | ciphertext          |
 *    +--------+---------------------+
 *
 *    0   magic "FERRSEAL" (8)         32   kind, UTF-8 (32)
 *    8   version u16                  64   cluster id, UTF-8 (64)
 *    10  flags u16                    128  name, UTF-8 (128)
 *    12  kindSize u16                 280  key slots (144)
 *    14  nameSize u16                 424  tag (16)
 *    16  clusterIdSize u16            504  CRC-32 of the header to here without the key slots, and of the ciphertext
 *    24  sizeBytes u64                508  end mark (4)
 *
 * Flag 0 means that the file is bound to a cluster. Without it, the file predates the cluster and is bound only to the node. The AAD is
 * the file's context and bytes 0..279. The nonce is zero, which is safe because each sealing creates a new data key.
 */
import { crc32 } from "node:zlib";
import {
  checkAtRestKeys,
  makeEnvelope,
  randomBytesOfThisMachine,
  type AtRestKeys,
  type FileIdentity,
  type RandomBytes,
} from "../encryption/file-envelope.ts";
import { StorageError, damaged, notAuthentic, type StorageErrorPlace } from "../errors.ts";
import { readU32, readU64, writeU16, writeU32, writeU64 } from "../little-endian.ts";
import * as headers from "./file-header.ts";

/** Longest contents of a sealed file: 256 MiB. They are encrypted in one piece, in memory. */
export const sealedBytesMax = 256 * 1024 * 1024;
/** Longest kind and name, in bytes of UTF-8. */
export const sealedKindBytesMax = 32;
export const sealedNameBytesMax = 128;

const flagOfCluster = 1;
const formatVersion = 1;
const magic = Buffer.from("FERRSEAL");
const endMark = 0xc3_9c_e7_a5;
const kindAt = 32;
const clusterIdAt = 64;
const nameAt = 128;
const checksumAt = 504;
const endMarkAt = 508;

/** The identity of a sealed file. It cannot be decrypted under another kind, name or cluster. */
export interface SealedFile {
  /** `acl`, `backup`, ... */
  readonly kind: string;
  /** The path relative to the data directory. */
  readonly name: string;
  /** Null before the cluster is formed: then it is bound to the node alone. */
  readonly clusterId: string | null;
}

/** Whether the bytes start with the magic of a sealed file. */
export function isSealed(bytes: Uint8Array): boolean {
  return headers.hasMagic(bytes, magic);
}

/**
 * The contents of the file, encrypted with a data key of its own under the current node key; to be written with
 * `writeFileDurably`. Throws `limitExceeded` when contents, kind, name or cluster id are too long.
 */
export function sealBytes(
  keys: AtRestKeys,
  file: SealedFile,
  contents: Uint8Array,
  randomBytes: RandomBytes = randomBytesOfThisMachine,
): Uint8Array {
  checkAtRestKeys(keys);
  if (contents.length > sealedBytesMax) {
    throw new StorageError(
      "limitExceeded",
      `The file ${file.name} has ${contents.length} bytes; at most ${sealedBytesMax} can be sealed`,
    );
  }
  const envelope = makeEnvelope(identityOf(file), keys, randomBytes);
  const bytes = new Uint8Array(headers.sectorBytes + contents.length);
  headers.beginHeader(bytes, magic, formatVersion, file.clusterId === null ? 0 : flagOfCluster);
  writeU16(bytes, 12, putText(bytes, kindAt, file.kind, sealedKindBytesMax));
  writeU16(bytes, 14, putText(bytes, nameAt, file.name, sealedNameBytesMax));
  writeU16(bytes, 16, putText(bytes, clusterIdAt, file.clusterId ?? "", headers.clusterIdBytesMax));
  writeU64(bytes, 24, contents.length);
  headers.sealUnderHeader(bytes, headers.sectorBytes, contents, envelope);
  writeU32(bytes, checksumAt, checksumOf(bytes));
  writeU32(bytes, endMarkAt, endMark);
  return bytes;
}

/**
 * Decrypts a sealed file. `path` is used only in errors. Unsealed bytes are returned unchanged if `keys` is null or accepts unencrypted
 * files.
 *
 * Throws `damaged`, `unknownVersion`, `foreignCluster`, `encrypted`, `notEncrypted`, `missingKey` or `wrongKey`.
 */
export function openSealedBytes(
  keys: AtRestKeys | null,
  file: SealedFile & { readonly path: string },
  bytes: Uint8Array,
): Uint8Array {
  const place = { file: file.path, offsetBytes: 0 };
  const identity = isSealed(bytes) ? checkedIdentity(bytes, file, place) : null;
  const key = headers.fileKeyOf(bytes, identity, keys, place);
  if (key === null) return bytes;
  const contents = headers.openUnderHeader(
    bytes,
    headers.sectorBytes,
    bytes.length - headers.sectorBytes,
    key,
  );
  if (contents === null) {
    throw notAuthentic("This sealed file", place);
  }
  return contents;
}

/** The identity that a sealed file is bound to, or null if this is not the first sector of one. */
export function encryptedSealIdentity(sector: Uint8Array): FileIdentity | null {
  return isSealed(sector) ? sealedIdentity(sector) : null;
}

function sealedIdentity(bytes: Uint8Array): FileIdentity {
  return {
    kind: `sealed ${headers.textAt(bytes, kindAt, 12)}`,
    name: headers.textAt(bytes, nameAt, 14),
    clusterId: headers.hasFlag(bytes, flagOfCluster)
      ? headers.textAt(bytes, clusterIdAt, 16)
      : null,
    groupId: 0,
  };
}

/** The prefix prevents any kind from colliding with those of log segments and snapshots. */
function identityOf(file: SealedFile): FileIdentity {
  const { kind, name, clusterId } = file;
  return { kind: `sealed ${kind}`, name, clusterId, groupId: 0 };
}

function putText(bytes: Uint8Array, at: number, text: string, bytesMax: number): number {
  const encoded = new TextEncoder().encode(text);
  if (encoded.length > bytesMax) {
    throw new StorageError(
      "limitExceeded",
      `"${text}" has ${encoded.length} bytes; a sealed file stores at most ${bytesMax}`,
    );
  }
  bytes.set(encoded, at);
  return encoded.length;
}

function checksumOf(bytes: Uint8Array): number {
  return crc32(
    bytes.subarray(headers.sectorBytes),
    headers.checksumWithoutSlots(bytes, checksumAt),
  );
}

function checkedIdentity(
  bytes: Uint8Array,
  expected: SealedFile,
  place: StorageErrorPlace,
): FileIdentity {
  const isWhole =
    bytes.length >= headers.sectorBytes &&
    readU64(bytes, 24) === bytes.length - headers.sectorBytes &&
    readU32(bytes, endMarkAt) === endMark &&
    readU32(bytes, checksumAt) === checksumOf(bytes);
  if (!isWhole) {
    throw damaged("This sealed file does not match its checksum", place);
  }
  headers.checkVersion("This sealed file", bytes, formatVersion, flagOfCluster, place);
  const found = sealedIdentity(bytes);
  if (found.clusterId !== null && found.clusterId !== expected.clusterId) {
    throw new StorageError(
      "foreignCluster",
      `This sealed file belongs to cluster ${found.clusterId}, this node to ` +
        `${expected.clusterId ?? "none yet"}. Start the node with its own data directory`,
      { place },
    );
  }
  const { kind, name } = identityOf(expected);
  if (found.kind !== kind || found.name !== name) {
    throw damaged(
      `This is the ${found.kind} file "${found.name}", expected was the ${kind} file "${name}"`,
      place,
    );
  }
  return found;
}
