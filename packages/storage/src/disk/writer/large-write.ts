/**
 * A write that is too large for one message of the shared ring buffer (log-ring.ts) goes to the log's worker in pieces,
 * and reaches the log atomically. Transferring an ArrayBuffer instead would be slower overall: after a thread's first
 * transfer, V8 checks every buffer access on it for detachment.
 *
 *    piece:   | size of the whole write u64 | the next bytes of it (write-codec.ts) |
 */
import { readU64, writeU64 } from "../little-endian.ts";
import { copyShared } from "../formats/shared-copy.ts";
import { writeParts, type PreparedWrite } from "./write-codec.ts";

const headerBytes = 8;
/** The joiner reuses a buffer of up to this size. */
export const joinedBytesKept: number = 8 * 1024 * 1024;

export interface WritePiece {
  readonly wholeBytes: number;
  /** Views of the write's own bytes. */
  readonly parts: Uint8Array[];
  /** Includes the piece's header. */
  sizeBytes: number;
}

export function piecesOf(write: PreparedWrite, pieceBytesMax: number): readonly WritePiece[] {
  const pieces: WritePiece[] = [];
  let piece: WritePiece | null = null;
  for (const part of writeParts(write)) {
    for (let at = 0; at < part.length;) {
      if (piece === null || piece.sizeBytes === pieceBytesMax) {
        piece = { wholeBytes: write.sizeBytes, parts: [], sizeBytes: headerBytes };
        pieces.push(piece);
      }
      const taken = part.subarray(at, at + pieceBytesMax - piece.sizeBytes);
      piece.parts.push(taken);
      piece.sizeBytes += taken.length;
      at += taken.length;
    }
  }
  return pieces;
}

/** Writes the piece's `sizeBytes` bytes at `at`. */
export function putPiece(piece: WritePiece, into: Uint8Array, at: number): void {
  writeU64(into, at, piece.wholeBytes);
  let position = at + headerBytes;
  for (const part of piece.parts) {
    copyShared(part, into, position);
    position += part.length;
  }
}

export class PieceJoiner {
  #whole: Uint8Array | null = null;
  #joinedBytes = 0;
  #kept: Buffer = Buffer.alloc(0);

  /** Returns the complete write after its last piece, and otherwise null. The bytes are valid until the next call. */
  take(piece: Uint8Array): Uint8Array | null {
    const whole = this.#whole ?? this.#memoryFor(readU64(piece, 0));
    copyShared(piece.subarray(headerBytes), whole, this.#joinedBytes);
    this.#joinedBytes += piece.length - headerBytes;
    if (this.#joinedBytes < whole.length) {
      this.#whole = whole;
      return null;
    }
    this.#whole = null;
    this.#joinedBytes = 0;
    return whole;
  }

  #memoryFor(sizeBytes: number): Buffer {
    if (sizeBytes > joinedBytesKept) return Buffer.allocUnsafeSlow(sizeBytes);
    if (sizeBytes > this.#kept.length) this.#kept = Buffer.allocUnsafeSlow(sizeBytes);
    return this.#kept.subarray(0, sizeBytes);
  }
}
