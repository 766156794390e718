/**
 * Packs short numeric strings at two characters per byte, which halves numbers, times, dates, prices and IP addresses.
 *
 *   character   0 1 2 3 4 5 6 7 8 9  -  .  :  ,  +  none
 *   half byte   0 1 2 3 4 5 6 7 8 9 10 11 12 13 14  15
 *
 * The preceding mark (prefixed.ts) gives the number of bytes, and the end is padded with "none". Each string has only one encoding, so
 * equal elements have equal bytes.
 */
import { DIGITS_MARK_MIN, DIGITS_MARKED_BYTES } from "./prefixed.ts";

const CHARACTERS: Uint8Array = Buffer.from("0123456789-.:,+\0", "latin1");
const NONE = 15;
/** Packing shorter strings saves nothing. */
const TEXT_BYTES_MIN = 3;
export const DIGITS_TEXT_BYTES_MAX = 20;

const HALF_BYTES: Uint8Array = new Uint8Array(256).fill(NONE);
CHARACTERS.subarray(0, NONE).forEach((character, half) => (HALF_BYTES[character] = half));

/** The mark for each string length: the prefix byte that announces packed digits and their size. */
const MARKS: Uint8Array = Uint8Array.from({ length: DIGITS_TEXT_BYTES_MAX + 1 }, (_, length) =>
  length < TEXT_BYTES_MIN
    ? 0
    : DIGITS_MARK_MIN + DIGITS_MARKED_BYTES.findIndex((bytes) => bytes * 2 >= length),
);

/** Returns the mark for packing `bytes[start, end)`, or 0 if the string cannot be packed. */
export function digitsMark(bytes: Uint8Array, start: number, end: number): number {
  if (end - start > DIGITS_TEXT_BYTES_MAX) return 0;
  for (let at = start; at < end; at += 1) {
    if (HALF_BYTES[bytes[at]] === NONE) return 0;
  }
  return MARKS[end - start];
}

/** Packs the string into `target[at, behind)`, whose length must match its mark. */
export function packDigits(
  bytes: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
  behind: number,
): void {
  let from = start;
  for (let to = at; to < behind; to += 1) {
    const high = from < end ? HALF_BYTES[bytes[from]] : NONE;
    const low = from + 1 < end ? HALF_BYTES[bytes[from + 1]] : NONE;
    target[to] = (high << 4) | low;
    from += 2;
  }
}

/** Maps a packed byte to its two characters, with the first one in the low byte. */
const PAIRS: Uint16Array = Uint16Array.from(
  { length: 256 },
  (_, pair) => CHARACTERS[pair >>> 4] | (CHARACTERS[pair & 15] << 8),
);

/** Counts the nibbles of `packed[start, end)` before the padding. The first nibble always counts. */
export function halvesInUse(packed: Uint8Array, start: number, end: number): number {
  let last = end - 1;
  while (last > start && packed[last] === 0xff) last -= 1;
  return (last - start) * 2 + ((packed[last] & 15) === NONE ? 1 : 2);
}

/** Unpacks `count` nibbles, after skipping `skipped` (0 or 1) nibbles of the byte at `start`. */
export function unpackHalves(
  packed: Uint8Array,
  start: number,
  skipped: number,
  count: number,
  text: DataView,
  at: number,
): void {
  const behind = at + count;
  let from = start;
  let to = at;
  if (skipped > 0 && count > 0) text.setUint8(to++, CHARACTERS[packed[from++] & 15]);
  for (; to + 1 < behind; to += 2) text.setUint16(to, PAIRS[packed[from++]], true);
  if (to < behind) text.setUint8(to, CHARACTERS[packed[from] >>> 4]);
}

/*
 * Encodes strings that share a prefix and end in digits, such as "job:1041" and "job:1042". The prefix (stem) is stored once per list, or
 * once per field in a row of a stream. Each element stores only its packed digits, after a marker nibble with which no plain
 * digit string begins.
 */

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
