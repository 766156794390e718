/** AND, OR, XOR and NOT over strings of any length, in 32-bit words. */
import type { ByteRange } from "@ferrite/storage";

type BitOperation = "andNot" | "and" | "or" | "xor";

/** Any byte order works if reads and writes agree. Little-endian needs no byte swap. */
const LITTLE_ENDIAN = true;

/** Combines `source` into `target`. The source must not be longer, and counts as padded with zeros. */
export function combineBits(target: Buffer, source: ByteRange, operation: BitOperation): void {
  const { buffer, start, end } = source;
  const length = end - start;
  // Values may be unaligned, which a DataView allows.
  const ours = new DataView(target.buffer, target.byteOffset, length);
  const theirs = new DataView(buffer.buffer, buffer.byteOffset + start, length);
  let at = 0;
  for (; at + 4 <= length; at += 4) {
    const word = combined(
      ours.getInt32(at, LITTLE_ENDIAN),
      theirs.getInt32(at, LITTLE_ENDIAN),
      operation,
    );
    ours.setInt32(at, word, LITTLE_ENDIAN);
  }
  for (; at < length; at++) target[at] = combined(target[at], buffer[start + at], operation);
  if (operation === "and") target.fill(0, length);
}

export function invertBits(target: Buffer): void {
  const words = new DataView(target.buffer, target.byteOffset, target.length);
  let at = 0;
  for (; at + 4 <= target.length; at += 4) {
    words.setInt32(at, ~words.getInt32(at, LITTLE_ENDIAN), LITTLE_ENDIAN);
  }
  for (; at < target.length; at++) target[at] = ~target[at];
}

/** Leaves the bits that are set in exactly one of the target and the sources. */
export function keepSingleBits(target: Buffer, sources: readonly ByteRange[]): void {
  const repeated = Buffer.alloc(target.length);
  for (const { buffer, start, end } of sources) {
    for (let at = 0; at < end - start; at++) {
      repeated[at] |= target[at] & buffer[start + at];
      target[at] |= buffer[start + at];
    }
  }
  combineBits(target, { buffer: repeated, start: 0, end: repeated.length }, "andNot");
}

function combined(a: number, b: number, operation: BitOperation): number {
  if (operation === "and") return a & b;
  if (operation === "andNot") return a & ~b;
  return operation === "or" ? a | b : a ^ b;
}
