/**
 * Encodes strings that share a prefix and end in digits, such as "job:1041" and "job:1042". The prefix (stem) is stored once per list, or
 * once per field in a row of a stream. Each element stores only its packed digits (digits.ts), after a marker nibble with which no plain
 * digit string begins.
 */
import { DIGITS_TEXT_BYTES_MAX, HALF_BYTES, MARKS, NONE } from "./digits.ts";

/** A shorter stem saves little, and a longer one is too costly to copy for every element that is read. */
const STEM_BYTES_MIN = 3;
export const STEM_BYTES_MAX = 40;
/** The fewest nibbles for which a mark (the prefix byte of packed digits) exists. */
const HALVES_MIN = 3;

/** Returns the length of an element's stem, or 0 if it has none worth storing. */
export function stemBytes(bytes: Uint8Array, start: number, end: number): number {
  let at = end;
  while (at > start && HALF_BYTES[bytes[at - 1]] !== NONE) at -= 1;
  const length = at - start;
  return at < end && length >= STEM_BYTES_MIN && length <= STEM_BYTES_MAX ? length : 0;
}

/** Returns the mark for packing the suffix after a stem, or 0 if the suffix cannot be packed. */
export function stemmedMark(bytes: Uint8Array, start: number, end: number): number {
  const halves = end - start + 1;
  if (halves > DIGITS_TEXT_BYTES_MAX) return 0;
  for (let at = start; at < end; at += 1) {
    if (HALF_BYTES[bytes[at]] === NONE) return 0;
  }
  return MARKS[Math.max(halves, HALVES_MIN)];
}

/** Whether the packed digits at `at` are to be appended to the stem. */
export function isStemmed(packed: Uint8Array, at: number): boolean {
  return packed[at] >>> 4 === NONE;
}

/** Packs `bytes[start, end)` into `target[at, behind)`, whose length must match its mark. */
export function packStemmed(
  bytes: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
  behind: number,
): void {
  let from = start - 1;
  for (let to = at; to < behind; to += 1) {
    const high = from >= start && from < end ? HALF_BYTES[bytes[from]] : NONE;
    const low = from + 1 < end ? HALF_BYTES[bytes[from + 1]] : NONE;
    target[to] = (high << 4) | low;
    from += 2;
  }
}
