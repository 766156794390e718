/**
 * The segments of a keyspace that a tool only reads. They go to one temporary file, which is encrypted with a key that exists only in
 * this process. The file has no name, so not even a killed process leaves it behind. Every read blocks.
 */
import { createCipheriv, randomBytes, randomUUID } from "node:crypto";
import { closeSync, openSync, readSync, unlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import type {
  ColdPlace,
  ColdSegment,
  ColdStore,
  ColdValues,
  Keyspace,
  RestoreOptions,
} from "@ferrite/storage";
import { limitDeadBuffers } from "../../platform/os/full-gc.ts";
import { BackupError } from "./errors.ts";
import { isIntact } from "./segment-reading.ts";

/** A keyspace may take this much memory before the pages of its collections are spooled. */
export const RESIDENT_BYTES_MAX: number = 16 * 1024 * 1024;
/** The keyspace asks for a page's bytes at every access, so the last ones are kept. */
const CACHED_BYTES_MAX: number = 512 * 1024;
const WORK_BYTES: number = 4 * 1024 * 1024;
const AES_BLOCK_BYTES = 16;

/** For the restore of a keyspace whose `ColdValues` are a `Spool`. */
export function spoolingOf(
  keyspace: Keyspace,
  bytesMax: number = RESIDENT_BYTES_MAX,
): Pick<RestoreOptions, "isShort"> {
  let isShort = false;
  return { isShort: () => (isShort ||= keyspace.usedBytes >= bytesMax) };
}

/** A running node's files, which are read in place. If one fails, `fetch` supplies its segment as repaired by the node. */
export interface NodeSegments {
  readonly files: ColdStore;
  readonly fetch: (segment: ColdSegment) => Buffer;
}

export class Spool implements ColdValues {
  node: NodeSegments | null = null;
  /** Called after every `WORK_BYTES` that were read. */
  onWork: (() => void) | null = null;
  readonly #folder: string;
  readonly #key = randomBytes(32);
  readonly #cipher = this.#cipherAt(0);
  #descriptor: number | null = null;
  #sizeBytes = 0;
  /** By ID, where each stored segment begins. */
  readonly #starts = new Map<number, number>();
  /** The IDs of those that differ from their checksum. */
  readonly #imperfect = new Set<number>();
  /** By segment and offset, oldest first. */
  readonly #cached = new Map<string, Buffer>();
  #cachedBytes = 0;
  #workBytes = 0;

  /** The file is created in `folder` when it is first needed. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  /** The position of the next `append`. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get hasImperfect(): boolean {
    return this.#imperfect.size > 0;
  }

  /** Whether a value in a stored segment is unreadable. */
  readonly isLost = (place: ColdPlace): boolean =>
    this.#imperfect.has(place.segmentId) && this.#readStored(place) === null;

  /** @throws BackupError DIRECTORY */
  sealed(segment: ColdSegment, bytes: Buffer): void {
    if (!isIntact(segment, bytes)) this.#imperfect.add(segment.id);
    this.#starts.set(segment.id, this.#sizeBytes);
    this.append(bytes);
  }

  /** @throws BackupError DAMAGED */
  read(place: ColdPlace): Buffer {
    const name = `${place.segmentId} ${place.offsetBytes}`;
    const cached = this.#cached.get(name);
    if (cached !== undefined) return cached;
    const bytes = this.#starts.has(place.segmentId)
      ? this.#readStored(place)
      : this.#readNode(place);
    if (bytes === null)
      throw new BackupError("DAMAGED", `a cold value in segment ${place.segmentId} is lost`);
    for (const [oldest, { length }] of this.#cached) {
      if (this.#cachedBytes <= CACHED_BYTES_MAX) break;
      this.#cached.delete(oldest);
      this.#cachedBytes -= length;
    }
    this.#cached.set(name, bytes);
    this.#cachedBytes += bytes.length;
    this.countWork(bytes.length);
    return bytes;
  }

  countWork(bytes: number): void {
    if ((this.#workBytes += bytes) < WORK_BYTES) return;
    this.#workBytes = 0;
    limitDeadBuffers();
    this.onWork?.();
  }

  /** @throws BackupError DIRECTORY */
  append(bytes: Buffer): void {
    try {
      if (this.#descriptor === null) {
        const path = join(this.#folder, `ferrite-${randomUUID()}.tmp`);
        this.#descriptor = openSync(path, "wx+", 0o600);
        unlinkSync(path);
      }
      writeFileSync(this.#descriptor, this.#cipher.update(bytes));
    } catch (cause) {
      const text = `a temporary file cannot be written in ${this.#folder}: ${(cause as Error).message}`;
      throw new BackupError("DIRECTORY", text, { cause });
    }
    this.#sizeBytes += bytes.length;
    limitDeadBuffers();
  }

  /** Returns appended bytes, which are not verified. */
  readAt(startBytes: number, lengthBytes: number): Buffer {
    const skipped = startBytes % AES_BLOCK_BYTES;
    const stored = Buffer.allocUnsafe(skipped + lengthBytes);
    const readBytes = readSync(this.#descriptor!, stored, { position: startBytes - skipped });
    return this.#cipherAt(startBytes - skipped)
      .update(stored.subarray(0, readBytes))
      .subarray(skipped);
  }

  [Symbol.dispose](): void {
    this.node?.files.close();
    if (this.#descriptor !== null) closeSync(this.#descriptor);
    this.#descriptor = null;
  }

  #readStored({ segmentId, offsetBytes, lengthBytes, checksum }: ColdPlace): Buffer | null {
    const bytes = this.readAt(this.#starts.get(segmentId)! + offsetBytes, lengthBytes);
    return crc32(bytes) === checksum ? bytes : null;
  }

  #readNode(place: ColdPlace): Buffer | null {
    const { files, fetch } = this.node!;
    try {
      const bytes = files.readSync({ ...place, ignoresHeader: true });
      if (crc32(bytes) === place.checksum) return bytes;
    } catch {
      // The node reports the error if its own read fails too.
    }
    this.sealed(place.segment, fetch(place.segment));
    return this.#readStored(place);
  }

  /** In counter mode, the same operation encrypts and decrypts, from any block on. */
  #cipherAt(startBytes: number): ReturnType<typeof createCipheriv> {
    const counter = Buffer.alloc(AES_BLOCK_BYTES);
    counter.writeUIntBE(startBytes / AES_BLOCK_BYTES, AES_BLOCK_BYTES - 6, 6);
    return createCipheriv("aes-256-ctr", this.#key, counter);
  }
}
