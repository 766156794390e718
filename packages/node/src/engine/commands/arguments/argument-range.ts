/** A reusable `ByteRange` over one argument, which avoids allocating an object per argument. */
import type { ByteRange } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import { decimalLength, writeDecimal } from "./integer.ts";

export class ArgumentRange implements ByteRange {
  buffer: Uint8Array = NO_BYTES;
  start = 0;
  end = 0;

  set(argv: Argv, index: number): this {
    this.buffer = argv.buffer;
    this.start = argv.starts[index];
    this.end = argv.ends[index];
    return this;
  }
}

const NO_BYTES = Buffer.alloc(0);

/** `text` must be ASCII. */
export function textRange(text: string): ByteRange {
  return { buffer: Buffer.from(text, "latin1"), start: 0, end: text.length };
}

const digits = { buffer: Buffer.alloc(String(Number.MIN_SAFE_INTEGER).length), start: 0, end: 0 };

/** The decimal text of a safe integer or a BigInt. It is valid until the next call. */
export function integerRange(value: number | bigint): ByteRange {
  if (typeof value === "bigint") return textRange(String(value));
  digits.end = decimalLength(value);
  writeDecimal(digits.buffer, 0, digits.end, value);
  return digits;
}

export function wholeOf(buffer: Buffer): ByteRange {
  return { buffer, start: 0, end: buffer.length };
}
