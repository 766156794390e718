/**
 * The envelope of an encrypted file holds its random data key, wrapped with a node key (at-rest-keys.ts). It is at the
 * same offset in the first sector of every encrypted file:
 *
 *    280           352           424
 *    +-------------+-------------+      a slot:  0  node key id u32 (0: empty)   4  check of the node key (4)
 *    | slot 0      | slot 1      |               8  nonce (12)   20 wrapped data key (32)   52 tag (16)
 *    +-------------+-------------+               68 CRC-32 of bytes 0..67
 *
 * Normally one slot is in use. A rewrap with a new node key writes and syncs the free slot before it zeroes the old
 * one, so one slot is always intact (rewrap-file.ts). The sector's checksum and tag exclude the slots, so a rewrap does
 * not change them.
 *
 * A node key wraps one data key per file under a random 96-bit nonce, which is safe for up to 2^32 files. The check
 * value distinguishes a wrong key from tampering. It is 32 bits of an HMAC, which reveal nothing useful about a 256-bit
 * key.
 */
import { createHmac } from "node:crypto";
import { crc32 } from "node:zlib";
import { nonceBytes, seal, tagBytes, unseal } from "./aead.ts";
import { atRestKeyBytes, type AtRestKey, type AtRestKeys } from "./at-rest-keys.ts";
import { StorageError, damaged } from "../errors.ts";
import { fileContext, type FileIdentity } from "../file-identity.ts";
import { readU32, writeU32 } from "../little-endian.ts";
import type { RandomBytes } from "./random-bytes.ts";

export const keySlotsAt = 280;
export const keySlotBytes = 72;
const keySlotCount = 2;
export const keySlotsEnd: number = keySlotsAt + keySlotCount * keySlotBytes;

/** Highest id of a node key: it is stored in 32 bits. */
export const nodeKeyIdMax = 4_294_967_295;

const checkAt = 4;
const checkBytes = 4;
const nonceAt = 8;
const wrappedAt = 20;
const checksumAt = 68;
const wrappedBytes: number = atRestKeyBytes + tagBytes;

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

/** The key of an encrypted file, from its first sector. Throws as `openKeySlot` does. */
export function openEnvelope(
  sector: Uint8Array,
  identity: FileIdentity,
  opening: { readonly keys: AtRestKeys | null; readonly file: string },
): FileKey {
  return openKeySlot(sector, identity, opening).key;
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
  const known = slots.flatMap((slot) => {
    const nodeKey = nodeKeyOf(keys, slot.nodeKeyId);
    return nodeKey === null ? [] : [{ slot, nodeKey }];
  });
  if (known.length === 0) {
    throw new StorageError(
      "missingKey",
      `This file is encrypted with node key ${ids}, which this node does not have (it has ` +
        `${idsOf(keys)}). Put the keyring back that has it; nothing was changed`,
      { place },
    );
  }
  const right = known
    .filter(({ slot, nodeKey }) => isCheckOf(slot, nodeKey))
    .toSorted((a, b) => rankOf(a.nodeKey, keys) - rankOf(b.nodeKey, keys));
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
    const bytes = unwrap(slot, nodeKey, context);
    if (bytes !== null) {
      return { key: { bytes, context }, place: slot.place, nodeKeyId: nodeKey.id };
    }
  }
  throw damaged(
    "The wrapped key of this file was made for another node or for another file, or was changed",
    place,
  );
}

function unwrap(slot: KeySlot, nodeKey: AtRestKey, context: Uint8Array): Uint8Array | null {
  const nonce = slot.bytes.subarray(nonceAt, nonceAt + nonceBytes);
  const wrapped = slot.bytes.subarray(wrappedAt, wrappedAt + wrappedBytes);
  return unseal({ key: nodeKey.bytes, nonce, aad: context }, wrapped);
}

function nodeKeyOf(keys: AtRestKeys, id: number): AtRestKey | null {
  return [keys.current, ...keys.older].find((key) => key.id === id) ?? null;
}

function rankOf(nodeKey: AtRestKey, keys: AtRestKeys): number {
  return nodeKey.id === keys.current.id ? 0 : 1;
}

function idsOf(keys: AtRestKeys): string {
  return [keys.current, ...keys.older].map((key) => key.id).join(", ");
}

function checkOf(nodeKey: AtRestKey): Uint8Array {
  const hmac = createHmac("sha256", nodeKey.bytes).update("ferrite node key check");
  return hmac.digest().subarray(0, checkBytes);
}

function isCheckOf(slot: KeySlot, nodeKey: AtRestKey): boolean {
  return checkOf(nodeKey).every((byte, i) => slot.bytes[checkAt + i] === byte);
}
