/** Encodes requests as RESP, for example an inline request that goes to the log or to another node. */
import type { Argv } from "./argv.ts";

/** Returns the size of `*n $len arg ...`. */
export function multibulkBytes(argv: Argv): number {
  let size = headerSize(argv.count);
  for (let index = 0; index < argv.count; index++) {
    const length = argv.length(index);
    size += headerSize(length) + length + 2;
  }
  return size;
}

/** Returns `*n $len arg ...` in a new buffer. */
export function encodeMultibulk(argv: Argv): Buffer {
  const out = Buffer.allocUnsafe(multibulkBytes(argv));
  let at = writeHeader(out, 0, 0x2a, argv.count);
  for (let index = 0; index < argv.count; index++) {
    at = writeHeader(out, at, 0x24, argv.length(index));
    at += argv.buffer.copy(out, at, argv.starts[index], argv.ends[index]);
    at = writeLineEnd(out, at);
  }
  return out;
}

/** Like `encodeMultibulk`, for separate arguments. Strings are encoded as UTF-8. */
export function encodeRequest(words: readonly (string | Uint8Array)[]): Buffer {
  const lengths = words.map((word) => Buffer.byteLength(word));
  let size = headerSize(words.length);
  for (const length of lengths) size += headerSize(length) + length + 2;
  const out = Buffer.allocUnsafe(size);
  let at = writeHeader(out, 0, 0x2a, words.length);
  for (const [index, word] of words.entries()) {
    at = writeHeader(out, at, 0x24, lengths[index]);
    if (typeof word === "string") out.write(word, at);
    else out.set(word, at);
    at = writeLineEnd(out, at + lengths[index]);
  }
  return out;
}

function headerSize(value: number): number {
  let digits = 1;
  for (let rest = value; rest >= 10; rest = Math.floor(rest / 10)) digits++;
  return digits + 3;
}

function writeHeader(out: Buffer, at: number, type: number, value: number): number {
  out[at] = type;
  const end = at + headerSize(value) - 2;
  let rest = value;
  for (let digit = end - 1; digit > at; digit--) {
    out[digit] = 0x30 + (rest % 10);
    rest = Math.floor(rest / 10);
  }
  return writeLineEnd(out, end);
}

function writeLineEnd(out: Buffer, at: number): number {
  out[at] = 0x0d;
  out[at + 1] = 0x0a;
  return at + 2;
}
