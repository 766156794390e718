/**
 * The start of a backup file, which is readable without a key:
 *
 *   "FERRITEB" | length of the header, u32 | header, JSON in UTF-8 | frames (frames.ts)
 *
 * Numbers are little-endian. Every frame's tag covers these bytes, so a changed header is detected too.
 */
import { createHash } from "node:crypto";
import { z } from "zod";
import { BackupError } from "../export/errors.ts";
import { FRAME_BYTES } from "./frames.ts";
import type { Validated } from "../../platform/files/validated.ts";

export const BACKUP_MAGIC: Buffer = Buffer.from("FERRITEB");
const FORMAT = 1;
/** Adds `cold` and the kind "segment". Files without them keep format 1, which earlier versions read. */
const FORMAT_WITH_SEGMENTS = 2;
/** Ample for a configuration of a few dozen members. */
export const HEADER_BYTES_MAX = 256 * 1024;

const count = z.int().min(0);
const ids = z.array(z.uuid());

export type BackupEncryption = Validated<typeof encryptionSchema>;
const encryptionSchema = z.object({
  cipher: z.literal("aes-256-gcm"),
  kdf: z.enum(["scrypt", "scrypt-hkdf"]),
  /** Bounded, because scrypt makes the reader allocate 1 KiB per unit. */
  cost: z
    .int()
    .min(2 ** 14)
    .max(2 ** 20),
  salt: z.base64(),
  /** A short HMAC under the derived key, which distinguishes a wrong key from a corrupt file. */
  check: z.base64(),
});

/** A sharded cluster's backup is a set of files, one for each shard. */
const shardSchema = z.object({
  id: count,
  /** A random ID that all files of the set have. */
  set: z.uuid(),
  /** The shards of the set. */
  ids: z.array(count),
});

/** The segments of cold values that a backup's snapshot names. */
const segmentsSchema = z.object({
  segments: count,
  sizeBytes: count,
  /** Whether they follow the snapshot in the body. Otherwise they are separate files (backup-segments.ts). */
  isInline: z.boolean(),
});

const founderSchema = z.object({
  id: z.uuid(),
  name: z.string(),
  peerAddress: z.string(),
  clientAddress: z.string(),
});

export type BackupHeader = Validated<typeof headerSchema>;
const headerSchema = z.object({
  /**
   * "state": all keys and users at `index`. "log": the entries from `firstIndex` to `index`. "segment": the segment of
   * cold values whose ID is `index`.
   */
  kind: z.enum(["state", "log", "segment"]),
  clusterId: z.uuid(),
  /** The node that the backup was read from. */
  node: z.string(),
  version: z.string(),
  firstIndex: count,
  index: count,
  term: count,
  /** Cluster time of the newest write, in Unix ms. */
  timeMs: z.number(),
  /** Cluster time of the oldest write. Equals `timeMs` for "state". */
  firstTimeMs: z.number(),
  /** Creation time in Unix ms. */
  createdMs: z.number(),
  /** The number of keys; 0 for "log". */
  keys: count,
  users: count,
  featureLevel: count,
  /** Size of the uncompressed body, without inline segments. */
  sizeBytes: count,
  /** Absent if the snapshot names no segment. */
  cold: segmentsSchema.optional(),
  configuration: z.object({
    voters: ids,
    votersOutgoing: ids,
    learners: ids,
    learnersNext: ids,
  }),
  /** Set in the state backup of a cluster that is encrypted at rest, since release 0.4.0. */
  isEncryptedAtRest: z.boolean().optional(),
  /** Absent for an unsharded cluster. */
  shard: shardSchema.optional(),
  /** In a part of the log that begins at index 1, the members with which the group was formed. Such a part needs no backup. */
  founders: z.array(founderSchema).optional(),
  compression: z.enum(["zstd", "gzip", "none"]),
  /**
   * If set, each frame holds this many bytes of the body and is compressed alone, so a corrupt frame leaves the others
   * readable. The frames still form one valid compressed stream.
   */
  blockBytes: z.int().min(1024).max(FRAME_BYTES).optional(),
  encryption: encryptionSchema.nullable(),
  /** Makes each header unique, so that a frame is not valid in any other backup. */
  nonce: z.base64(),
});

export interface EncodedHeader {
  readonly bytes: Buffer;
  /** Included in every frame's tag. */
  readonly digest: Buffer;
}

export function encodeBackupHeader(header: BackupHeader): EncodedHeader {
  const hasSegments = header.cold !== undefined || header.kind === "segment";
  const format = hasSegments ? FORMAT_WITH_SEGMENTS : FORMAT;
  const body = Buffer.from(JSON.stringify({ format, ...header }));
  const length = Buffer.alloc(4);
  length.writeUInt32LE(body.length);
  const bytes = Buffer.concat([BACKUP_MAGIC, length, body]);
  return { bytes, digest: digestOf(bytes) };
}

/** The magic and the length field. */
export const PREFIX_BYTES = BACKUP_MAGIC.length + 4;

/** Reads the header's length from the first `PREFIX_BYTES`. @throws BackupError FOREIGN, DAMAGED */
export function headerLength(prefix: Buffer, name: string): number {
  if (!prefix.subarray(0, BACKUP_MAGIC.length).equals(BACKUP_MAGIC)) {
    const isRdb = /^(REDIS|VALKEY)\d/.test(prefix.toString("latin1"));
    const other = isRdb ? "; it is an RDB file, which `ferrite import` can import" : "";
    throw new BackupError("FOREIGN", `${name} is not a Ferrite backup${other}`);
  }
  const length = prefix.readUInt32LE(BACKUP_MAGIC.length);
  if (length <= HEADER_BYTES_MAX) return length;
  throw new BackupError("DAMAGED", `${name} is corrupt: its header claims ${length} bytes`);
}

/** @param bytes prefix and header @throws BackupError NEWER, DAMAGED */
export function decodeBackupHeader(
  bytes: Buffer,
  name: string,
): { readonly header: BackupHeader; readonly digest: Buffer } {
  let value: unknown;
  try {
    value = JSON.parse(bytes.toString("utf8", PREFIX_BYTES));
  } catch (error) {
    throw new BackupError("DAMAGED", `${name} is corrupt: its header is not readable`, {
      cause: error,
    });
  }
  const { format, version } = (value ?? {}) as { format?: unknown; version?: unknown };
  if (typeof format === "number" && format > FORMAT_WITH_SEGMENTS) {
    throw new BackupError(
      "NEWER",
      `${name} has format ${format}, and this version reads up to ${FORMAT_WITH_SEGMENTS}: use version ${String(version)} or later`,
    );
  }
  const parsed = headerSchema.safeParse(value);
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    throw new BackupError(
      "DAMAGED",
      `${name} is corrupt: ${issue.path.join(".") || "header"}: ${issue.message}`,
    );
  }
  return { header: parsed.data, digest: digestOf(bytes) };
}

function digestOf(bytes: Buffer): Buffer {
  return createHash("sha256").update(bytes).digest();
}
