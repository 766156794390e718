/**
 * The envelope of an encrypted file holds its random data key, wrapped with a node key. It is at the
 * same offset in the first sector of every encrypted file:
 *
 *    280           352           424
 *    +-------------+-------------+      a slot:  0  node key id u32 (0: empty)   4  check of the node key (4)
 *    | slot 0      | slot 1      |               8  nonce (12)   20 wrapped data key (32)   52 tag (16)
 *    +-------------+-------------+               68 CRC-32 of bytes 0..67
 *
 * Normally one slot is in use. A rewrap with a new node key writes and syncs the free slot before it zeroes the old
 * one, so one slot is always intact (at-rest-files.ts). The sector's checksum and tag exclude the slots, so a rewrap does
 * not change them.
 *
 * A node key wraps one data key per file under a random 96-bit nonce, which is safe for up to 2^32 files. The check
 * value distinguishes a wrong key from tampering. It is 32 bits of an HMAC, which reveal nothing useful about a 256-bit
 * key.
 */
import { createHmac, randomBytes, createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import { nonceBytes, seal, unseal } from "./aead.ts";
import { StorageError, damaged } from "../errors.ts";
import { readU32, writeU32 } from "../little-endian.ts";

/*
 * The keys for encryption at rest. The node stores them wrapped with a key-encryption key
 * (packages/node/src/security/encryption-at-rest). This package sees them unwrapped and only in memory, and may pass them to a worker.
 *
 *   key-encryption key (file, environment, Vault)  -> node keys (this file) -> one data key per file -> file contents
 */

/** AES-256. */
export const atRestKeyBytes = 32;

/** A node key, which wraps the data keys of files. */
export interface AtRestKey {
  /** Identifies the key in file headers. IDs start at 1 and are never reused. */
  readonly id: number;
  /** `atRestKeyBytes` long. */
  readonly bytes: Uint8Array;
}

/** Plain data, so that structured cloning can send it to the log's thread. */
export interface AtRestKeys {
  /** Part of every file's identity, so that another node's files cannot be decrypted. */
  readonly nodeId: string;
  /** The key for new files. */
  readonly current: AtRestKey;
  /** Earlier keys that existing files may still need. */
  readonly older: readonly AtRestKey[];
  /** Whether unencrypted files are accepted. This holds only until a node that enabled encryption has rewritten them all. */
  readonly acceptsPlainFiles: boolean;
}

// The source of keys and salts. It is a port, so that the simulator can supply its own and make runs reproducible.

/** Returns `count` cryptographically random bytes. */
export type RandomBytes = (count: number) => Uint8Array;

export const randomBytesOfThisMachine: RandomBytes = (count) => randomBytes(count);

// The identity that an encrypted file is bound to. A copy under another name, node or cluster cannot be decrypted.

export interface FileIdentity {
  /** What the file is for: `log`, `snapshot`, `cold`, `votes`, or the kind of a small encrypted file (sealed-bytes.ts). */
  readonly kind: string;
  /** The file name without its directory. It includes the segment number or snapshot position. */
  readonly name: string;
  /** Null for a file that was created before the cluster existed, and is bound only to the node. */
  readonly clusterId: string | null;
  readonly groupId: number;
}

/** Shared by all kinds of encrypted file. `fileContext` hashes it, so changing it makes existing files unreadable. */
const envelopeVersion = 1;

export const fileContextBytes = 32;

/**
 * The SHA-256 hash of the identity, which is part of every AAD in the file. The parts are length-prefixed, so that no two identities
 * have the same encoding.
 */
export function fileContext(identity: FileIdentity, nodeId: string): Uint8Array {
  const parts = [
    "ferrite at rest",
    String(envelopeVersion),
    identity.kind,
    identity.name,
    String(identity.groupId),
    nodeId,
    // An empty cluster ID must hash differently from no cluster.
    ...(identity.clusterId === null ? [] : [identity.clusterId]),
  ];
  const hash = createHash("sha256");
  for (const part of parts) {
    hash.update(`${Buffer.byteLength(part)}:`);
    hash.update(part);
  }
  return new Uint8Array(hash.digest());
}

export const keySlotsAt = 280;
export const keySlotBytes = 72;
const keySlotCount = 2;
export const keySlotsEnd = keySlotsAt + keySlotCount * keySlotBytes;

/** Highest id of a node key: it is stored in 32 bits. */
export const nodeKeyIdMax = 4_294_967_295;

const checkAt = 4;
const checkBytes = 4;
const nonceAt = 8;
const wrappedAt = 20;
const checksumAt = 68;

/** The key material of one file. It is plain data, because it is sent to the log's worker thread. */
export interface FileKey {
  /** The data key. */
  readonly bytes: Uint8Array;
  /** The hash of the file's identity, which is part of every AAD in the file. */
  readonly context: Uint8Array;
}

/** The key of a new file, and the slot that goes into its first sector. */
export interface FileEnvelope {
  readonly key: FileKey;
  readonly slot: Uint8Array;
}

/** An intact key slot of a file. */
export interface KeySlot {
  /** 0 or 1. */
  readonly place: number;
  readonly nodeKeyId: number;
  readonly bytes: Uint8Array;
}

/** Throws `limitExceeded` if a node key has the wrong length or an ID out of range. */
export function checkAtRestKeys(keys: AtRestKeys): void {
  for (const key of [keys.current, ...keys.older]) {
    const isRight =
      key.bytes.length === atRestKeyBytes &&
      Number.isInteger(key.id) &&
      key.id >= 1 &&
      key.id <= nodeKeyIdMax;
    if (!isRight) {
      throw new StorageError(
        "limitExceeded",
        `Node key ${key.id} has ${key.bytes.length} bytes; a node key has ${atRestKeyBytes}, and an id from 1 to ` +
          `${nodeKeyIdMax}`,
      );
    }
  }
}

/** A fresh data key, wrapped with the current node key. */
export function makeEnvelope(
  identity: FileIdentity,
  keys: AtRestKeys,
  randomBytes: RandomBytes,
): FileEnvelope {
  const key = { bytes: randomBytes(atRestKeyBytes), context: fileContext(identity, keys.nodeId) };
  return { key, slot: wrapFileKey(key, keys.current, randomBytes) };
}

/** The slot that holds a file's key wrapped with `nodeKey`. */
export function wrapFileKey(
  key: FileKey,
  nodeKey: AtRestKey,
  randomBytes: RandomBytes,
): Uint8Array {
  const slot = new Uint8Array(keySlotBytes);
  const nonce = randomBytes(nonceBytes);
  writeU32(slot, 0, nodeKey.id);
  slot.set(checkOf(nodeKey), checkAt);
  slot.set(nonce, nonceAt);
  slot.set(seal({ key: nodeKey.bytes, nonce, aad: key.context }, key.bytes), wrappedAt);
  writeU32(slot, checksumAt, crc32(slot.subarray(0, checksumAt)));
  return slot;
}

/** The offset of slot `place` (0 or 1). */
export function keySlotAt(place: number): number {
  return keySlotsAt + place * keySlotBytes;
}

/** The intact slots of a first sector. A torn slot is skipped, because the other one is then valid. */
export function keySlotsOf(sector: Uint8Array): KeySlot[] {
  const slots: KeySlot[] = [];
  for (let place = 0; place < keySlotCount; place += 1) {
    const start = keySlotAt(place);
    const bytes = sector.subarray(start, start + keySlotBytes);
    const isWhole =
      bytes.length === keySlotBytes &&
      readU32(bytes, checksumAt) === crc32(bytes.subarray(0, checksumAt));
    if (isWhole && readU32(bytes, 0) !== 0) {
      slots.push({ place, nodeKeyId: readU32(bytes, 0), bytes });
    }
  }
  return slots;
}

/**
 * Returns a file's data key and the slot that it came from, preferring the current node key's slot. One usable slot is enough.
 *
 * Throws `encrypted` (no keys were given), `missingKey`, `wrongKey`, or `damaged` (the slots are corrupt or belong to another node or
 * file), naming the file.
 */
export function openKeySlot(
  sector: Uint8Array,
  identity: FileIdentity,
  opening: { readonly keys: AtRestKeys | null; readonly file: string },
): { readonly key: FileKey; readonly place: number; readonly nodeKeyId: number } {
  const { keys, file } = opening;
  const slots = keySlotsOf(sector);
  const place = { file, offsetBytes: keySlotsAt };
  if (slots.length === 0) {
    throw damaged("The wrapped key of this encrypted file does not match its checksum", place);
  }
  const ids = slots.map((slot) => slot.nodeKeyId).join(" and ");
  if (keys === null) {
    throw new StorageError(
      "encrypted",
      `This file is encrypted with node key ${ids}, and the node was started without encryption at rest. Switch it ` +
        `on with the key it was used with; nothing was changed`,
      { place },
    );
  }
  // The current key comes first, and with it its slot.
  const nodeKeys = [keys.current, ...keys.older];
  const known = nodeKeys.flatMap((nodeKey) =>
    slots.filter((slot) => slot.nodeKeyId === nodeKey.id).map((slot) => ({ slot, nodeKey })),
  );
  if (known.length === 0) {
    throw new StorageError(
      "missingKey",
      `This file is encrypted with node key ${ids}, which this node does not have (it has ` +
        `${nodeKeys.map((key) => key.id).join(", ")}). Put the keyring back that has it; nothing was changed`,
      { place },
    );
  }
  const right = known.filter(({ slot, nodeKey }) =>
    checkOf(nodeKey).every((byte, i) => slot.bytes[checkAt + i] === byte),
  );
  if (right.length === 0) {
    throw new StorageError(
      "wrongKey",
      `This file is encrypted with node key ${ids}, and the key this node has under that number ` +
        "is another one. Put back the keyring that belongs to this data directory; nothing was " +
        "changed",
      { place },
    );
  }
  const context = fileContext(identity, keys.nodeId);
  for (const { slot, nodeKey } of right) {
    const nonce = slot.bytes.subarray(nonceAt, wrappedAt);
    const wrapped = slot.bytes.subarray(wrappedAt, checksumAt);
    const bytes = unseal({ key: nodeKey.bytes, nonce, aad: context }, wrapped);
    if (bytes !== null) {
      return { key: { bytes, context }, place: slot.place, nodeKeyId: nodeKey.id };
    }
  }
  throw damaged(
    "The wrapped key of this file was made for another node or for another file, or was changed",
    place,
  );
}

function checkOf(nodeKey: AtRestKey): Uint8Array {
  const hmac = createHmac("sha256", nodeKey.bytes).update("ferrite node key check");
  return hmac.digest().subarray(0, checkBytes);
}
