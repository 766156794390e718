/**
 * Reads the lengths and strings of RDB values and DUMP payloads; `value-output.ts` shows the encodings. The input is
 * untrusted, so every length is checked against the available bytes.
 */
import { undoLzf, LZF_GROWTH_MAX } from "./lzf.ts";

/** A value is truncated, corrupt or of an unknown type. */
export class RdbValueError extends Error {
  override readonly name: string = "RdbValueError";
}

/** The longest text of a 64-bit integer. */
export const INTEGER_BYTES_MAX = 20;

const DIGIT_0 = 0x30;
const MINUS = 0x2d;

const TEXT = Buffer.alloc(INTEGER_BYTES_MAX);

type ElementVisitor = { element(buffer: Buffer, start: number, end: number): void };

/** Passes the integer on as a list element. */
export function visitInteger(value: number | bigint, visitor: ElementVisitor): void {
  visitor.element(TEXT, 0, writeInteger(TEXT, 0, value));
}

/**
 * Redis stores a string that is an integer as that integer. This writes its text again without creating a buffer.
 * A `number` must fit 32 bits. Returns the end of the text.
 */
export function writeInteger(target: Buffer, at: number, value: number | bigint): number {
  if (typeof value === "bigint") return at + target.write(String(value), at, "latin1");
  let start = at;
  if (value < 0) target[start++] = MINUS;
  let rest = Math.abs(value) >>> 0;
  let end = start + 1;
  for (let power = 10; power <= rest; power *= 10) end += 1;
  for (let place = end - 1; place >= start; place -= 1) {
    target[place] = DIGIT_0 + (rest % 10);
    rest = (rest / 10) >>> 0;
  }
  return end;
}

const LENGTH_32 = 0x80;
const LENGTH_64 = 0x81;
const IN_PLACE_OF_STRING = 3;

export class ValueInput {
  readonly #bytes: Buffer;
  readonly #stringBytesMax: number;
  readonly #beforeUnpacking: ((length: number) => void) | undefined;
  /** The number of bytes consumed. */
  at = 0;

  /** Strings longer than `stringBytesMax` are rejected. */
  constructor(bytes: Buffer, stringBytesMax: number, beforeUnpacking?: (length: number) => void) {
    this.#beforeUnpacking = beforeUnpacking;
    this.#bytes = bytes;
    this.#stringBytesMax = stringBytesMax;
  }

  get isAtEnd(): boolean {
    return this.at === this.#bytes.length;
  }

  /** Another reader of the remaining bytes. */
  fork(): ValueInput {
    return new ValueInput(
      this.#bytes.subarray(this.at),
      this.#stringBytesMax,
      this.#beforeUnpacking,
    );
  }

  /** Returns a view, not a copy. */
  take(count: number): Buffer {
    return this.#bytes.subarray(this.#skip(count), this.at);
  }

  /** Reads an item count, and checks that at least one byte per item remains. */
  count(): number {
    const count = this.length();
    if (count > this.#bytes.length - this.at) throw new RdbValueError("it announces too much");
    return count;
  }

  length(): number {
    const length = Number(this.#anyLength());
    if (length > Number.MAX_SAFE_INTEGER) throw new RdbValueError("a length is beyond all limits");
    return length;
  }

  wideLength(): bigint {
    return BigInt(this.#anyLength());
  }

  /** A signed little-endian integer, rounded if it needs more than 53 bits. */
  int64(): number {
    const at = this.#skip(8);
    return this.#bytes.readInt32LE(at + 4) * 2 ** 32 + this.#bytes.readUInt32LE(at);
  }

  /** Passes the next string on as a list element, without creating a buffer for it unless it is compressed. */
  element(visitor: ElementVisitor): void {
    const first = this.#bytes[this.at];
    if (first >>> 6 !== IN_PLACE_OF_STRING) {
      const start = this.#skip(this.#checked(Number(this.#anyLength())));
      visitor.element(this.#bytes, start, this.at);
    } else if ((first & 0x3f) < 3) {
      const width = 1 << (first & 0x3f);
      visitInteger(this.#bytes.readIntLE(this.#skip(1 + width) + 1, width), visitor);
    } else {
      const text = this.string();
      visitor.element(text, 0, text.length);
    }
  }

  string(): Buffer {
    const first = this.#byte();
    if (first >>> 6 !== IN_PLACE_OF_STRING) {
      return this.take(this.#checked(Number(this.#lengthAfter(first))));
    }
    const form = first & 0x3f;
    if (form < 3) {
      const width = 1 << form;
      return Buffer.from(String(this.#bytes.readIntLE(this.#skip(width), width)));
    }
    if (form > 3) throw new RdbValueError("a string begins with an unknown byte");
    const packedLength = this.length();
    const length = this.#checked(this.length());
    const packed = this.take(packedLength);
    this.#beforeUnpacking?.(Math.min(length, packedLength * LZF_GROWTH_MAX));
    const text = undoLzf(packed, length);
    if (text === null) throw new RdbValueError("a compressed string is damaged");
    return text;
  }

  #checked(length: number): number {
    if (length > this.#stringBytesMax) throw new RdbValueError("a string is too long");
    return length;
  }

  #anyLength(): number | bigint {
    const first = this.#byte();
    if (first >>> 6 === IN_PLACE_OF_STRING) throw new RdbValueError("a length is missing");
    return this.#lengthAfter(first);
  }

  #lengthAfter(first: number): number | bigint {
    if (first < 0x40) return first;
    if (first < LENGTH_32) return ((first & 0x3f) << 8) | this.#byte();
    if (first === LENGTH_32) return this.#bytes.readUInt32BE(this.#skip(4));
    if (first === LENGTH_64) return this.#bytes.readBigUInt64BE(this.#skip(8));
    throw new RdbValueError("a length begins with an unknown byte");
  }

  #byte(): number {
    return this.#bytes[this.#skip(1)];
  }

  /** Returns the start of the skipped bytes. */
  #skip(count: number): number {
    const start = this.at;
    if (count > this.#bytes.length - start) throw new RdbValueError("it ends in the middle");
    this.at = start + count;
    return start;
  }
}
