/**
 * Writes and reads a snapshot's body in blocks of `snapshotBlockBytes`. Each block has a checksum of its stored bytes and, in an
 * encrypted snapshot, an authentication tag.
 */
import type { CipherGCM } from "node:crypto";
import { crc32 } from "node:zlib";
import { tagBytes } from "../encryption/aead.ts";
import { damaged, notAuthentic } from "../errors.ts";
import {
  snapshotBlockBytes,
  type SnapshotCipher,
  type BlockProofs,
} from "../formats/snapshot-format.ts";

/** What is needed to read blocks of a finished snapshot. */
export interface ReadableBody {
  readonly path: string;
  readonly bodyAt: number;
  readonly blocks: BlockProofs;
  readonly cipher: SnapshotCipher | null;
}

/** Converts a body, in pieces of any size, to its stored form, and collects the checksums and tags. */
export class BlockWriter {
  readonly #cipher: SnapshotCipher | null;
  readonly #checksums: number[] = [];
  readonly #tags: Uint8Array[] = [];
  #current: CipherGCM | null = null;
  #checksum = 0;
  #blockBytes = 0;

  constructor(cipher: SnapshotCipher | null) {
    this.#cipher = cipher;
  }

  /** Returns the bytes to store, which have the same length. Without encryption, it returns `bytes` itself. */
  add(bytes: Uint8Array): Uint8Array {
    const stored = this.#cipher === null ? bytes : new Uint8Array(bytes.length);
    let at = 0;
    while (at < bytes.length) {
      const end = Math.min(bytes.length, at + snapshotBlockBytes - this.#blockBytes);
      this.#encrypt(bytes.subarray(at, end), stored, at);
      this.#checksum = crc32(stored.subarray(at, end), this.#checksum);
      this.#blockBytes += end - at;
      at = end;
      if (this.#blockBytes === snapshotBlockBytes) {
        this.#finishBlock();
      }
    }
    return stored;
  }

  /** Returns the checksums and tags of all blocks, including a final short one. Nothing can be added afterwards. */
  finish(): BlockProofs {
    if (this.#blockBytes > 0) {
      this.#finishBlock();
    }
    const tags = this.#cipher === null ? null : new Uint8Array(Buffer.concat(this.#tags));
    return { checksums: this.#checksums, tags };
  }

  #encrypt(piece: Uint8Array, into: Uint8Array, at: number): void {
    if (this.#cipher !== null) {
      const number = this.#checksums.length;
      this.#current ??= this.#cipher.beginBlock(number, number * snapshotBlockBytes);
      into.set(this.#current.update(piece), at);
    }
  }

  #finishBlock(): void {
    this.#checksums.push(this.#checksum);
    if (this.#current !== null) {
      this.#current.final();
      this.#tags.push(this.#current.getAuthTag());
      this.#current = null;
    }
    this.#checksum = 0;
    this.#blockBytes = 0;
  }
}

/** Verifies and decrypts a stored block. Throws `damaged`, naming the file and offset. */
export function openBlock(body: ReadableBody, number: number, stored: Uint8Array): Uint8Array {
  const position = number * snapshotBlockBytes;
  const place = { file: body.path, offsetBytes: body.bodyAt + position };
  if (crc32(stored) !== body.blocks.checksums[number]) {
    throw damaged("A block of this snapshot does not match its checksum", place);
  }
  if (body.cipher === null || body.blocks.tags === null) {
    return stored;
  }
  const tag = body.blocks.tags.subarray(number * tagBytes, (number + 1) * tagBytes);
  const sealed = Buffer.concat([stored, tag]);
  const plain = body.cipher.openBlock(number, position, sealed);
  if (plain === null) {
    throw notAuthentic(`Block ${number} of this snapshot`, place);
  }
  return plain;
}
