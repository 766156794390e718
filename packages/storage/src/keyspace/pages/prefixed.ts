/**
 * Sequences of length-prefixed byte strings, the format of collections in entries and pages.
 *
 *   | length | bytes |            up to 247 bytes
 *   | 248 | length u16 | bytes |  up to 65,535
 *   | 249 | length u32 | bytes |
 *   | 250 to 255 | 2, 3, 4, 5, 7 or 10 bytes |     in lists only: packed digits, see digits.ts
 */
import { copyBytes } from "../entries/copy-bytes.ts";
import type { ByteRange } from "../entries/ports.ts";

export const SHORT_BYTES_MAX = 247;
const MARK_16 = 248;
const MARK_32 = 249;
const BYTES_MAX_16 = 0xffff;
export const DIGITS_MARK_MIN = 250;
/** The payload length for each prefix byte (mark) from `DIGITS_MARK_MIN` on. */
export const DIGITS_MARKED_BYTES: Uint8Array = Uint8Array.of(2, 3, 4, 5, 7, 10);

/** The size of the prefix for a string of this length. */
export function prefixBytes(length: number): number {
  if (length < MARK_16) return 1;
  return length <= BYTES_MAX_16 ? 3 : 5;
}

/** The length of the string whose prefix stands at `at`. */
export function lengthAt(buffer: Uint8Array, at: number): number {
  const mark = buffer[at];
  if (mark < MARK_16) return mark;
  if (mark === MARK_16) return buffer[at + 1] | (buffer[at + 2] << 8);
  if (mark > MARK_32) return DIGITS_MARKED_BYTES[mark - DIGITS_MARK_MIN];
  return (
    (buffer[at + 1] | (buffer[at + 2] << 8) | (buffer[at + 3] << 16) | (buffer[at + 4] << 24)) >>> 0
  );
}

/** The offset of the payload of the string whose prefix is at `at`. */
export function startAt(buffer: Uint8Array, at: number): number {
  const mark = buffer[at];
  if (mark < MARK_16 || mark > MARK_32) return at + 1;
  return at + (mark === MARK_16 ? 3 : 5);
}

/** The offset just past the string whose prefix is at `at`. */
export function endAt(buffer: Uint8Array, at: number): number {
  const mark = buffer[at];
  if (mark < MARK_16) return at + 1 + mark;
  if (mark > MARK_32) return at + 1 + DIGITS_MARKED_BYTES[mark - DIGITS_MARK_MIN];
  return startAt(buffer, at) + lengthAt(buffer, at);
}

/**
 * Skips `count` strings and returns the next offset. IDs and timestamps usually have equal lengths. While they do, the CPU can compute the
 * next offset without waiting for the length to load.
 */
export function passStrings(buffer: Uint8Array, start: number, count: number): number {
  if (count <= 0) return start;
  const mark = buffer[start];
  let at = endAt(buffer, start) | 0;
  let left = (count - 1) | 0;
  if (mark !== MARK_16 && mark !== MARK_32) {
    const step = (at - start) | 0;
    for (; left > 0 && buffer[at] === mark; left -= 1) at += step;
  }
  for (; left > 0; left -= 1) at = endAt(buffer, at);
  return at;
}

/** Writes the prefix and returns where the bytes go. */
export function writePrefix(buffer: Uint8Array, at: number, length: number): number {
  if (length < MARK_16) {
    buffer[at] = length;
    return at + 1;
  }
  buffer[at + 1] = length;
  buffer[at + 2] = length >>> 8;
  if (length <= BYTES_MAX_16) {
    buffer[at] = MARK_16;
    return at + 3;
  }
  buffer[at] = MARK_32;
  buffer[at + 3] = length >>> 16;
  buffer[at + 4] = length >>> 24;
  return at + 5;
}

/** The bytes that a string takes with its length. */
export function stringBytes(range: ByteRange): number {
  const length = range.end - range.start;
  return prefixBytes(length) + length;
}

/** Writes a string with its length and returns where the next one goes. */
export function writeString(buffer: Uint8Array, at: number, range: ByteRange): number {
  // Ranges have many shapes, so each read of a property is slow.
  const { buffer: source, start, end } = range;
  const from = writePrefix(buffer, at, end - start);
  copyBytes(source, start, end, buffer, from);
  return from + end - start;
}

/** Validates untrusted bytes. Returns the number of strings in `buffer[start, end)`, or -1 if the sequence is malformed. */
export function countStrings(
  buffer: Uint8Array,
  start: number,
  end: number,
  mayHaveDigits = false,
): number {
  let count = 0;
  let at = start;
  while (at < end) {
    if ((!mayHaveDigits && buffer[at] > MARK_32) || startAt(buffer, at) > end) return -1;
    at = endAt(buffer, at);
    count += 1;
  }
  return at === end ? count : -1;
}
