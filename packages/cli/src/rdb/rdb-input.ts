/** Reads the lengths and strings of an RDB file. The engine's `ValueOutput` shows their encodings. */
import { FIELD_BYTES_MAX, RdbError, type ByteSource } from "./byte-source.ts";
import { listpack, RdbValueError, undoLzf } from "@ferrite/node/rdb";

const LENGTH_32 = 0x80;
const LENGTH_64 = 0x81;
const IN_PLACE_OF_STRING = 3;
const LZF_FORM = 3;

/** The header of a string. */
interface StringHead {
  readonly kind: "plain" | "integer" | "compressed";
  readonly storedBytes: number;
  readonly length: number;
}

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
    const { kind, storedBytes, length } = this.#stringHead();
    if (kind !== "integer" && Math.max(length, storedBytes) > bytesMax) return storedBytes;
    const stored = source.take(storedBytes);
    if (kind === "integer") return Buffer.from(String(stored.readIntLE(0, storedBytes)));
    const text = kind === "plain" ? stored : undoLzf(stored, length);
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
    return this.#stringHead().storedBytes;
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
      const length = this.#lengthAfter(first, offset);
      return { kind: "plain", storedBytes: length, length };
    }
    const form = first & 0x3f;
    if (form < LZF_FORM) return { kind: "integer", storedBytes: 1 << form, length: 0 };
    if (form === LZF_FORM)
      return { kind: "compressed", storedBytes: this.length(), length: this.length() };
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
