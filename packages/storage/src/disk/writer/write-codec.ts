/**
 * The encoding of a `LogWrite` between the main thread and the log's worker. Entries use the log's own encoding (record-contents.ts), so
 * the worker copies them without parsing.
 *
 *    0                   4                8                16              24
 *    +-------------------+----------------+----------------+---------------+------------+---------+
 *    | hardStateSize u32 | entryCount u32 | firstIndex u64 | lastTerm u64  | hard state | entries |
 *    +-------------------+----------------+----------------+---------------+------------+---------+
 */
import type { HardState } from "@ferrite/raft";
import {
  entriesSizeBytes,
  entryParts,
  writeEntries,
  copyShared,
  decodeHardState,
  encodeHardState,
} from "../formats/record-contents.ts";
import { StorageError } from "../errors.ts";
import { readU32, readU64, writeU32, writeU64 } from "../little-endian.ts";
import type { LogWrite } from "../ports.ts";
import type { SegmentedLog } from "../log/segmented-log.ts";

const headerBytes = 24;

/** A write that is ready to be put into bytes. */
export interface PreparedWrite {
  readonly write: LogWrite;
  readonly hardState: Uint8Array;
  readonly sizeBytes: number;
}

/** Throws `limitExceeded` when the hard state cannot be stored. */
export function prepareWrite(write: LogWrite): PreparedWrite {
  const hardState = encodeHardState(write.hardState);
  const sizeBytes = headerBytes + hardState.length + entriesSizeBytes(write.entries);
  return { write, hardState, sizeBytes };
}

/** Encodes the write as `prepared.sizeBytes` bytes at `at`. */
export function putWrite(prepared: PreparedWrite, into: Uint8Array, at: number): void {
  writeHeader(prepared, into, at);
  into.set(prepared.hardState, at + headerBytes);
  writeEntries(into, at + headerBytes + prepared.hardState.length, prepared.write.entries);
}

/** The same encoding as `putWrite`, in parts. No entry data is copied. */
export function writeParts(prepared: PreparedWrite): readonly Uint8Array[] {
  const header = new Uint8Array(headerBytes);
  writeHeader(prepared, header, 0);
  return [header, prepared.hardState, ...entryParts(prepared.write.entries)];
}

function writeHeader(prepared: PreparedWrite, into: Uint8Array, at: number): void {
  const { entries } = prepared.write;
  writeU32(into, at, prepared.hardState.length);
  writeU32(into, at + 4, entries.length);
  writeU64(into, at + 8, entries[0]?.index ?? 0);
  writeU64(into, at + 16, entries.at(-1)?.term ?? 0);
}

/** Hands the write in `bytes` to the log. */
export function appendFromBytes(log: SegmentedLog, bytes: Uint8Array): void {
  const entriesAt = headerBytes + readU32(bytes, 0);
  const count = readU32(bytes, 4);
  let hardState: HardState | null | undefined = null;
  if (entriesAt > headerBytes) {
    // Copy first, because text cannot be decoded from shared memory.
    hardState = decodeHardState(bytes.slice(headerBytes, entriesAt));
  }
  if (hardState === undefined) {
    throw new StorageError("deviceFailed", "A write reached the log's worker thread garbled");
  }
  if (count === 0) return log.appendEncoded(hardState, null);
  const firstIndex = readU64(bytes, 8);
  const lastTerm = readU64(bytes, 16);
  log.appendEncoded(hardState, { firstIndex, count, lastTerm, bytes: bytes.subarray(entriesAt) });
}

const pieceHeaderBytes = 8;
/** The joiner reuses a buffer of up to this size. */
export const joinedBytesKept = 8 * 1024 * 1024;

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
        piece = { wholeBytes: write.sizeBytes, parts: [], sizeBytes: pieceHeaderBytes };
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
  let position = at + pieceHeaderBytes;
  for (const part of piece.parts) {
    copyShared(part, into, position);
    position += part.length;
  }
}

/**
 * A write that is too large for one message of the shared ring buffer (log-ring.ts) goes to the log's worker in pieces,
 * and reaches the log atomically. Transferring an ArrayBuffer instead would be slower overall: after a thread's first
 * transfer, V8 checks every buffer access on it for detachment.
 *
 *    piece:   | size of the whole write u64 | the next bytes of it |
 */
export class PieceJoiner {
  #whole: Uint8Array | null = null;
  #joinedBytes = 0;
  #kept: Buffer = Buffer.alloc(0);

  /** Returns the complete write after its last piece, and otherwise null. The bytes are valid until the next call. */
  take(piece: Uint8Array): Uint8Array | null {
    const whole = this.#whole ?? this.#memoryFor(readU64(piece, 0));
    copyShared(piece.subarray(pieceHeaderBytes), whole, this.#joinedBytes);
    this.#joinedBytes += piece.length - pieceHeaderBytes;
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
