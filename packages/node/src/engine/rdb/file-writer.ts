/**
 * Writes function libraries and keys as an RDB file. Its header has version 9, because Redis refuses a file with a newer
 * version than its own, but reads every type that it knows from an older one. Strings are written raw; Redis detects
 * integers itself.
 */
import { Crc64 } from "./crc64.ts";
import { ANY_REDIS, canRead, VALKEY_9, type RdbTarget } from "./target.ts";

/** The opcodes of an RDB file (`RDB_OPCODE_...` in Redis). */
export const Part = {
  SlotSizes: 244,
  Function: 245,
  EarlyFunction: 246,
  ModuleFacts: 247,
  IdleSeconds: 248,
  Frequency: 249,
  Fact: 250,
  Sizes: 251,
  ExpiryMs: 252,
  ExpirySeconds: 253,
  Database: 254,
  End: 255,
} as const;

const STRING_TYPE = 0;
/** Output is yielded once it reaches this size. */
const PIECE_BYTES = 256 * 1024;

const LENGTH_6_MAX = 0x3f;
const LENGTH_14_MAX = 0x3fff;

export interface WrittenKey {
  /** Default: 0. */
  readonly database?: number;
  readonly name: Uint8Array;
  /** The value of a string key. */
  readonly value: Uint8Array | null;
  /** The RDB type and value of any other key. */
  readonly encoded?: Uint8Array | null;
  /** Unix ms. */
  readonly expireAtMs: number | null;
}

export interface WrittenLibrary {
  readonly code: Uint8Array;
}

/** `facts` are the file's auxiliary fields, such as ctime. */
export async function* rdbPieces(
  contents: AsyncIterable<WrittenKey | WrittenLibrary>,
  facts: ReadonlyMap<string, string>,
  target: RdbTarget = ANY_REDIS,
): AsyncGenerator<Buffer> {
  const pieces = new PieceBuilder();
  pieces.add(Buffer.from(canRead(target, VALKEY_9) ? "VALKEY080" : "REDIS0009"));
  for (const [name, value] of facts) {
    pieces.add(Buffer.of(Part.Fact));
    pieces.addString(Buffer.from(name));
    pieces.addString(Buffer.from(value));
  }
  let database = 0;
  pieces.add(Buffer.of(Part.Database, database));
  for await (const item of contents) {
    if ("code" in item) {
      pieces.add(Buffer.of(Part.Function));
      pieces.addString(item.code);
      continue;
    }
    if ((item.database ?? 0) !== database) {
      database = item.database ?? 0;
      pieces.add(Buffer.of(Part.Database, database));
    }
    addKey(pieces, item);
    if (pieces.length >= PIECE_BYTES) yield pieces.take();
  }
  pieces.add(Buffer.of(Part.End));
  yield pieces.take();
  yield pieces.checksum();
}

function addKey(
  pieces: PieceBuilder,
  { name, value, encoded = null, expireAtMs }: WrittenKey,
): void {
  if (expireAtMs !== null) {
    const expiry = Buffer.alloc(9);
    expiry[0] = Part.ExpiryMs;
    expiry.writeBigInt64LE(BigInt(expireAtMs), 1);
    pieces.add(expiry);
  }
  pieces.add(encoded === null ? Buffer.of(STRING_TYPE) : encoded.subarray(0, 1));
  pieces.addString(name);
  if (encoded !== null) pieces.add(encoded.subarray(1));
  else if (value !== null) pieces.addString(value);
}

class PieceBuilder {
  length = 0;
  #parts: Uint8Array[] = [];
  readonly #checksum = new Crc64();

  add(bytes: Uint8Array): void {
    this.#parts.push(bytes);
    this.length += bytes.length;
  }

  addString(bytes: Uint8Array): void {
    this.add(encodeLength(bytes.length));
    this.add(bytes);
  }

  take(): Buffer {
    const piece = Buffer.concat(this.#parts, this.length);
    this.#parts = [];
    this.length = 0;
    this.#checksum.update(piece, 0, piece.length);
    return piece;
  }

  /** Covers all pieces taken so far. */
  checksum(): Buffer {
    return this.#checksum.digest();
  }
}

function encodeLength(length: number): Buffer {
  if (length <= LENGTH_6_MAX) return Buffer.of(length);
  if (length <= LENGTH_14_MAX) return Buffer.of(0x40 | (length >>> 8), length & 0xff);
  const bytes = Buffer.alloc(5);
  bytes[0] = 0x80;
  bytes.writeUInt32BE(length, 1);
  return bytes;
}
