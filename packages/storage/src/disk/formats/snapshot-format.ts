/**
 * A snapshot file, named `snapshot-<index>-<term>`:
 *
 *    0        128       128 + metaSize
 *    +--------+---------+---------------------------+----------------+---------+
 *    | header | meta    | body                      | block checksums| trailer |
 *    +--------+---------+---------------------------+----------------+---------+
 *
 *    header:  0 magic "FERRSNP1" (8)   8 version u16   10 flags u16   12 group id u32
 *             16 metaSize u32   20 clusterIdSize u16   24 cluster id (64)   124 CRC-32 of bytes 0..123 and the meta
 *    meta:    msgpack: index, term, configuration
 *    block checksums: a CRC-32 (u32) for each 256 KiB of the body; the last block may be shorter
 *    trailer: 0 magic "FERRSNPE" (8)   8 bodySize u64   16 CRC-32 of the block checksums u32
 *             20 the header's CRC-32 u32   24 CRC-32 of bytes 0..23 u32   28 end mark (4)
 *
 * The trailer is written last, so a file without one is unfinished. Each block has its own checksum, so that reads for a follower are
 * verified too, and local corruption cannot spread to other nodes under a fresh checksum. A release that does not know a flag rejects
 * the file.
 *
 * Flag 0 means that the snapshot is encrypted. The header then fills a sector and holds the wrapped data key. The
 * meta is followed by a tag, which metaSize includes, and the end has a tag for each block and one for itself:
 *
 *    0            512      512 + metaSize
 *    +------------+--------+----------------------+----------------+------------+----------+---------+
 *    | header     | meta   | body                 | block checksums| block tags | end tag  | trailer |
 *    | key slots  | tag    |                      | (4 a block)    | (16 each)  | (16)     |         |
 *    +------------+--------+----------------------+----------------+------------+----------+---------+
 *
 *    header:  as above, CRC-32 of bytes 0..123, 128..279, 424..511 and the meta; 280 key slots (file-envelope.ts)
 *    trailer: as above; its first CRC-32 is that of checksums, tags and end tag
 */
import { basename } from "node:path";
import { crc32 } from "node:zlib";
import type { Index, SnapshotMeta, Term } from "@ferrite/raft";
import {
  tagBytes,
  beginEncryption,
  nonceBytes,
  seal,
  unseal,
  type AeadParameters,
} from "../encryption/aead.ts";
import {
  keySlotsAt,
  keySlotsEnd,
  type AtRestKeys,
  type FileEnvelope,
  type FileIdentity,
  type FileKey,
} from "../encryption/file-envelope.ts";
import { damaged, notAuthentic } from "../errors.ts";
import { readU32, readU64, writeU16, writeU32, writeU64 } from "../little-endian.ts";
import { decodeSnapshotMeta, snapshotMetaBytesMax } from "./snapshot-meta.ts";
import type { CipherGCM } from "node:crypto";
import * as headers from "./file-header.ts";

export const snapshotHeaderBytes = 128;
/** Reading this many bytes always covers the header and the metadata. */
export const snapshotStartBytesMax = headers.sectorBytes + snapshotMetaBytesMax + tagBytes;
export const snapshotTrailerBytes = 32;
export const snapshotBlockBytes = 256 * 1024;
/** Longest body of a snapshot: 256 GiB. */
export const snapshotBodyBytesMax = 256 * 1024 * 1024 * 1024;

const formatVersion = 1;
const headerMagic = Buffer.from("FERRSNP1");
const trailerMagic = Buffer.from("FERRSNPE");
const endMark = 0xa5_9c_e7_c3;
const clusterIdAt = 24;
const headerChecksumAt = 124;
const flagEncrypted = 1;
const checksumBytes = 4;

/** What is known of a snapshot before it is read. */
export interface ExpectedSnapshot extends headers.FileOwner {
  readonly file: string;
  readonly encryption?: AtRestKeys | null;
}

/** Header and meta of a new snapshot. */
export interface SnapshotStart {
  readonly bytes: Uint8Array;
  readonly checksum: number;
  readonly cipher: SnapshotCipher | null;
}

/** The checksums and tags that verify the blocks of a body. */
export interface BlockProofs {
  readonly checksums: readonly number[];
  /** The concatenated tags, or null if the snapshot is not encrypted. */
  readonly tags: Uint8Array | null;
}

export interface SnapshotTrailer {
  readonly bodyBytes: number;
  readonly blocksChecksum: number;
  readonly headerChecksum: number;
}

export function snapshotFileName(position: { readonly index: Index; readonly term: Term }): string {
  return `snapshot-${String(position.index).padStart(20, "0")}-${String(position.term).padStart(20, "0")}`;
}

/** Index and term in a snapshot's file name, or null for any other file. */
export function snapshotPositionOf(
  name: string,
): { readonly index: Index; readonly term: Term } | null {
  const match = /^snapshot-([0-9]{20})-([0-9]{20})$/.exec(name);
  return match === null ? null : { index: Number(match[1]), term: Number(match[2]) };
}

/** The identity that an encrypted snapshot with this file name is bound to. */
export function snapshotIdentity(owner: headers.FileOwner, name: string): FileIdentity {
  return { kind: "snapshot", name, clusterId: owner.clusterId, groupId: owner.groupId };
}

/** Whether a file of that name is a snapshot, finished or not. */
export function isSnapshotName(name: string): boolean {
  return finalNameOf(name) !== null;
}

/** The name a snapshot has, or will have once it is finished; null for any other file. */
function finalNameOf(name: string): string | null {
  return /^(snapshot-[0-9]{20}-[0-9]{20})(?:\.[0-9]+\.tmp)?$/.exec(name)?.[1] ?? null;
}

/** The identity that an encrypted snapshot is bound to, or null if this is not the first sector of one. */
export function encryptedSnapshotIdentity(sector: Uint8Array, path: string): FileIdentity | null {
  const name = finalNameOf(basename(path));
  if (
    name === null ||
    !headers.hasMagic(sector, headerMagic) ||
    !headers.hasFlag(sector, flagEncrypted)
  ) {
    return null;
  }
  return snapshotIdentity(ownerOf(sector), name);
}

function ownerOf(bytes: Uint8Array): headers.FileOwner {
  return { clusterId: headers.textAt(bytes, clusterIdAt, 20), groupId: readU32(bytes, 12) };
}

export function blockCount(bodyBytes: number): number {
  return Math.ceil(bodyBytes / snapshotBlockBytes);
}

/** Header and meta, encrypted with an `envelope`. Throws `limitExceeded` when the cluster id is too long. */
export function encodeSnapshotStart(
  owner: headers.FileOwner,
  meta: Uint8Array,
  envelope: FileEnvelope | null = null,
): SnapshotStart {
  const clusterId = headers.encodeClusterId(owner);
  const metaAt = envelope === null ? snapshotHeaderBytes : headers.sectorBytes;
  const metaBytes = meta.length + (envelope === null ? 0 : tagBytes);
  const bytes = new Uint8Array(metaAt + metaBytes);
  headers.beginHeader(bytes, headerMagic, formatVersion, envelope === null ? 0 : flagEncrypted);
  writeU32(bytes, 12, owner.groupId);
  writeU32(bytes, 16, metaBytes);
  writeU16(bytes, 20, clusterId.length);
  bytes.set(clusterId, clusterIdAt);
  let cipher: SnapshotCipher | null = null;
  if (envelope === null) {
    bytes.set(meta, metaAt);
  } else {
    cipher = new SnapshotCipher(envelope.key);
    bytes.set(envelope.slot, keySlotsAt);
    bytes.set(cipher.sealMeta(bytes.subarray(0, headerChecksumAt), meta), metaAt);
  }
  const checksum = startChecksum(bytes, metaBytes);
  writeU32(bytes, headerChecksumAt, checksum);
  return { bytes, checksum, cipher };
}

/** The offset of the metadata. */
function metaAtOf(bytes: Uint8Array): number {
  return headers.hasFlag(bytes, flagEncrypted) ? headers.sectorBytes : snapshotHeaderBytes;
}

/** Excludes the key slots, which have their own checksums because a rewrap changes them alone. */
function startChecksum(bytes: Uint8Array, metaBytes: number): number {
  const metaAt = metaAtOf(bytes);
  const meta = bytes.subarray(metaAt, metaAt + metaBytes);
  let header = crc32(bytes.subarray(0, headerChecksumAt));
  if (headers.hasFlag(bytes, flagEncrypted)) {
    header = crc32(bytes.subarray(snapshotHeaderBytes, keySlotsAt), header);
    header = crc32(bytes.subarray(keySlotsEnd, headers.sectorBytes), header);
  }
  return crc32(meta, header);
}

/**
 * Validates and decodes the header and metadata at the start of `bytes`.
 *
 * Throws `damaged`, `unknownVersion`, `foreignCluster` or `foreignGroup`, naming the file; and `encrypted`,
 * `notEncrypted`, `missingKey` or `wrongKey`.
 */
export function decodeSnapshotStart(
  bytes: Uint8Array,
  expected: ExpectedSnapshot,
): Omit<SnapshotStart, "bytes"> & { readonly meta: SnapshotMeta; readonly bodyAt: number } {
  const place = { file: expected.file, offsetBytes: 0 };
  const isLongEnough = bytes.length >= snapshotHeaderBytes;
  const metaBytes = isLongEnough ? readU32(bytes, 16) : 0;
  const metaAt = isLongEnough ? metaAtOf(bytes) : snapshotHeaderBytes;
  const bodyAt = metaAt + metaBytes;
  if (
    bytes.length < bodyAt ||
    metaBytes > snapshotMetaBytesMax + tagBytes ||
    !headers.hasMagic(bytes, headerMagic)
  ) {
    throw damaged("This is not the beginning of a snapshot", place);
  }
  const checksum = readU32(bytes, headerChecksumAt);
  if (startChecksum(bytes, metaBytes) !== checksum) {
    throw damaged("The header of this snapshot does not match its checksum", place);
  }
  headers.checkVersion("This snapshot", bytes, formatVersion, flagEncrypted, place);
  headers.checkOwner("This snapshot", ownerOf(bytes), expected, place);
  const identity = headers.hasFlag(bytes, flagEncrypted)
    ? snapshotIdentity(expected, basename(expected.file))
    : null;
  const key = headers.fileKeyOf(bytes, identity, expected.encryption ?? null, place);
  const cipher = key && new SnapshotCipher(key);
  const stored = bytes.subarray(metaAt, bodyAt);
  const plain =
    cipher === null ? stored : cipher.openMeta(bytes.subarray(0, headerChecksumAt), stored);
  if (plain === null) {
    throw notAuthentic("The header of this snapshot", place);
  }
  const meta = decodeSnapshotMeta(plain);
  if (meta === null) {
    throw damaged("The description of this snapshot cannot be read", {
      ...place,
      offsetBytes: metaAt,
    });
  }
  return { meta, bodyAt, checksum, cipher };
}

/** Bytes between body and trailer. */
export function snapshotTableBytes(bodyBytes: number, isEncrypted: boolean): number {
  const blocks = blockCount(bodyBytes);
  return blocks * checksumBytes + (isEncrypted ? (blocks + 1) * tagBytes : 0);
}

/** Encodes everything after the body: the block checksums, any tags, and the trailer. */
export function encodeSnapshotEnd(
  blocks: BlockProofs,
  trailer: { readonly bodyBytes: number; readonly start: SnapshotStart },
): Uint8Array {
  const { cipher, checksum: headerChecksum } = trailer.start;
  const at = snapshotTableBytes(trailer.bodyBytes, cipher !== null);
  const bytes = new Uint8Array(at + snapshotTrailerBytes);
  for (const [i, checksum] of blocks.checksums.entries()) {
    writeU32(bytes, i * checksumBytes, checksum);
  }
  if (cipher !== null && blocks.tags !== null) {
    bytes.set(blocks.tags, blocks.checksums.length * checksumBytes);
    const table = bytes.subarray(0, at - tagBytes);
    bytes.set(
      cipher.sealEnd({ headerChecksum, bodyBytes: trailer.bodyBytes, table }),
      at - tagBytes,
    );
  }
  bytes.set(trailerMagic, at);
  writeU64(bytes, at + 8, trailer.bodyBytes);
  writeU32(bytes, at + 16, crc32(bytes.subarray(0, at)));
  writeU32(bytes, at + 20, headerChecksum);
  writeU32(bytes, at + 24, crc32(bytes.subarray(at, at + 24)));
  writeU32(bytes, at + 28, endMark);
  return bytes;
}

/** Decodes `table`, the bytes between the body and the trailer. Returns null if the end tag fails authentication. */
export function decodeSnapshotTable(
  table: Uint8Array,
  end: Omit<SnapshotEndProof, "table"> & Pick<SnapshotStart, "cipher">,
): BlockProofs | null {
  const { cipher, ...proof } = end;
  const blocks = blockCount(end.bodyBytes);
  const checksums = Array.from({ length: blocks }, (_, i) => readU32(table, i * checksumBytes));
  if (cipher === null) {
    return { checksums, tags: null };
  }
  const endTagAt = table.length - tagBytes;
  return cipher.isEnd({ ...proof, table: table.subarray(0, endTagAt) }, table.subarray(endTagAt))
    ? { checksums, tags: table.slice(blocks * checksumBytes, endTagAt) }
    : null;
}

/** The trailer, or null when these bytes are not one. */
export function decodeSnapshotTrailer(bytes: Uint8Array): SnapshotTrailer | null {
  const whole =
    bytes.length === snapshotTrailerBytes &&
    headers.hasMagic(bytes, trailerMagic) &&
    readU32(bytes, 24) === crc32(bytes.subarray(0, 24)) &&
    readU32(bytes, 28) === endMark;
  if (!whole) {
    return null;
  }
  return {
    bodyBytes: readU64(bytes, 8),
    blocksChecksum: readU32(bytes, 16),
    headerChecksum: readU32(bytes, 20),
  };
}

const metaPart = 1;
const blockPart = 2;
const endPart = 3;

const noBytes: Uint8Array = new Uint8Array(0);

/** The data that the end tag authenticates. */
export interface SnapshotEndProof {
  readonly headerChecksum: number;
  readonly bodyBytes: number;
  /** The checksums and tags of all blocks, as stored in the file. */
  readonly table: Uint8Array;
}

/**
 * Encrypts and decrypts the parts of one snapshot. Nonces never repeat, because each part has its own, and each file is written once
 * under its own data key. A retried snapshot is a new file with a new key.
 *
 *    nonce (12):  part u32: 1 meta, 2 block, 3 end | number of the block u64
 *    AAD meta:    the file's context | the header in front of it
 *    AAD block:   the file's context | its number u64 | its position in the body u64
 *    AAD end:     the file's context | header checksum u32 | size of the body u64 | checksums and tags of all blocks
 *
 * The end consists only of a tag, which authenticates the number and identity of the blocks.
 */
export class SnapshotCipher {
  readonly #key: FileKey;

  constructor(key: FileKey) {
    this.#key = key;
  }

  /** Returns the ciphertext and tag of the metadata that follows `header`. */
  sealMeta(header: Uint8Array, meta: Uint8Array): Uint8Array {
    return seal(this.#parameters(metaPart, 0, header), meta);
  }

  /** Returns null if authentication fails. */
  openMeta(header: Uint8Array, sealed: Uint8Array): Uint8Array | null {
    return unseal(this.#parameters(metaPart, 0, header), sealed);
  }

  /** Starts encrypting one block incrementally. It must be called only once per block number, or a nonce would repeat. */
  beginBlock(number: number, position: number): CipherGCM {
    return beginEncryption(this.#block(number, position));
  }

  /** `sealed` is the ciphertext and tag. Returns null if authentication fails. */
  openBlock(number: number, position: number, sealed: Uint8Array): Uint8Array | null {
    return unseal(this.#block(number, position), sealed);
  }

  sealEnd(proof: SnapshotEndProof): Uint8Array {
    return seal(this.#end(proof), noBytes);
  }

  isEnd(proof: SnapshotEndProof, tag: Uint8Array): boolean {
    return unseal(this.#end(proof), tag) !== null;
  }

  #block(number: number, position: number): AeadParameters {
    const place = new Uint8Array(16);
    writeU64(place, 0, number);
    writeU64(place, 8, position);
    return this.#parameters(blockPart, number, place);
  }

  #end(proof: SnapshotEndProof): AeadParameters {
    const covered = new Uint8Array(12 + proof.table.length);
    writeU32(covered, 0, proof.headerChecksum);
    writeU64(covered, 4, proof.bodyBytes);
    covered.set(proof.table, 12);
    return this.#parameters(endPart, 0, covered);
  }

  #parameters(part: number, number: number, covered: Uint8Array): AeadParameters {
    const nonce = new Uint8Array(nonceBytes);
    writeU32(nonce, 0, part);
    writeU64(nonce, 4, number);
    const { bytes: key, context } = this.#key;
    return { key, nonce, aad: Buffer.concat([context, covered]) };
  }
}
