/**
 * Elements of a list that begin alike and end in digits, as "job:1041" and "job:1042". What they begin with, their stem, is kept
 * once for the list; the same for values in a row of a stream. Of each only the digits are packed (digits.ts), behind a half byte that says so: no text of digits alone
 * begins with it.
 */
import { DIGITS_TEXT_BYTES_MAX, HALF_BYTES, MARKS, NONE } from "./digits.ts";

/** Shorter ones gain little, longer ones would have to be copied for each element that is read. */
const STEM_BYTES_MIN = 3;
export const STEM_BYTES_MAX = 40;
/** The least for which there is a mark. */
const HALVES_MIN = 3;

/** How long the stem of an element is; 0 when it has none that is worth keeping. */
export function stemBytes(bytes: Uint8Array, start: number, end: number): number {
  let at = end;
  while (at > start && HALF_BYTES[bytes[at - 1]] !== NONE) at -= 1;
  const length = at - start;
  return at < end && length >= STEM_BYTES_MIN && length <= STEM_BYTES_MAX ? length : 0;
}

/** The mark under which what stands behind a stem is packed, or 0 when it is not only digits. */
export function stemmedMark(bytes: Uint8Array, start: number, end: number): number {
  const halves = end - start + 1;
  if (halves > DIGITS_TEXT_BYTES_MAX) return 0;
  for (let at = start; at < end; at += 1) {
    if (HALF_BYTES[bytes[at]] === NONE) return 0;
  }
  return MARKS[Math.max(halves, HALVES_MIN)];
}

/** Whether packed digits that begin at `at` stand behind the stem. */
export function isStemmed(packed: Uint8Array, at: number): boolean {
  return packed[at] >>> 4 === NONE;
}

/** Writes `bytes[start, end)` packed to `target[at, behind)`, which is as long as its mark says. */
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
