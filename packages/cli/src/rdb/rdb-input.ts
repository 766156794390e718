/**
 * Reads the primitives of an RDB file: lengths and strings.
 *
 *   00llllll                                   6-bit length
 *   01llllll llllllll                          14-bit length, big-endian
 *   10000000 + 4 bytes, 10000001 + 8           32-bit and 64-bit length, big-endian
 *   11000000 + 1, 11000001 + 2, 11000010 + 4   a string stored as an integer, little-endian
 *   11000011 length length bytes               an LZF string: compressed length, original length, data
 */
import { FIELD_BYTES_MAX, RdbError, type ByteSource } from "./byte-source.ts";
import { listpack, RdbValueError, undoLzf } from "@ferrite/node/rdb";

const LENGTH_32 = 0x80;
const LENGTH_64 = 0x81;
const IN_PLACE_OF_STRING = 3;
const LZF_FORM = 3;

/** The header of a string. */
type StringHead =
  | { readonly kind: "plain"; readonly length: number }
  | { readonly kind: "integer"; readonly bytes: number }
  | { readonly kind: "compressed"; readonly packedLength: number; readonly length: number };

export class RdbInput {
  readonly source: ByteSource;

  constructor(source: ByteSource) {
    this.source = source;
  }

  /** Imprecise above 2^53. Such numbers occur only in stream IDs, which are skipped. */
  length(): number {
    const { offset } = this.source;
    const first = this.source.takeByte();
    if (first >>> 6 === IN_PLACE_OF_STRING) {
      throw new RdbError(offset, `expected a length, but found 0x${first.toString(16)}`);
    }
    return this.#lengthAfter(first, offset);
  }

  /** For a string that is longer than `bytesMax`, returns the number of stored bytes instead, which the caller must skip. */
  string(bytesMax: number): Buffer | number {
    const { source } = this;
    const { offset } = source;
    const head = this.#stringHead();
    if (head.kind === "integer") {
      return Buffer.from(String(source.take(head.bytes).readIntLE(0, head.bytes)));
    }
    const storedLength = head.kind === "plain" ? head.length : head.packedLength;
    if (Math.max(head.length, storedLength) > bytesMax) return storedLength;
    const stored = source.take(storedLength);
    if (head.kind === "plain") return stored;
    const text = undoLzf(stored, head.length);
    if (text === null) throw new RdbError(offset, "a compressed string is corrupt");
    return text;
  }

  /** A string that cannot be skipped. */
  requiredString(): Buffer {
    const { offset } = this.source;
    const string = this.string(FIELD_BYTES_MAX);
    if (typeof string === "number") throw new RdbError(offset, "a string is longer than 512 MiB");
    return string;
  }

  /** The elements of a listpack. */
  listpack(): Buffer[] {
    const { offset } = this.source;
    const bytes = this.requiredString();
    try {
      return [...listpack(bytes)];
    } catch (error) {
      throw error instanceof RdbValueError ? new RdbError(offset, error.message) : error;
    }
  }

  /** Reads the header of a string, and returns the number of bytes that follow it. */
  storedBytes(): number {
    const head = this.#stringHead();
    if (head.kind === "integer") return head.bytes;
    return head.kind === "plain" ? head.length : head.packedLength;
  }

  skipString(): void {
    this.source.skip(this.storedBytes());
  }

  skipStrings(count: number): void {
    for (let each = 0; each < count; each++) this.skipString();
  }

  skipLengths(count: number): void {
    for (let each = 0; each < count; each++) this.length();
  }

  #stringHead(): StringHead {
    const { offset } = this.source;
    const first = this.source.takeByte();
    if (first >>> 6 !== IN_PLACE_OF_STRING) {
      return { kind: "plain", length: this.#lengthAfter(first, offset) };
    }
    const form = first & 0x3f;
    if (form < LZF_FORM) return { kind: "integer", bytes: 1 << form };
    if (form === LZF_FORM)
      return { kind: "compressed", packedLength: this.length(), length: this.length() };
    throw new RdbError(offset, `a string begins with the unknown byte 0x${first.toString(16)}`);
  }

  #lengthAfter(first: number, offset: number): number {
    if (first < 0x40) return first;
    if (first < 0x80) return ((first & 0x3f) << 8) | this.source.takeByte();
    if (first === LENGTH_32) return this.source.take(4).readUInt32BE(0);
    if (first === LENGTH_64) return Number(this.source.take(8).readBigUInt64BE(0));
    throw new RdbError(offset, `a length begins with the unknown byte 0x${first.toString(16)}`);
  }
}
