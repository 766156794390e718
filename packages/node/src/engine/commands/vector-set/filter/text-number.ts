import { parseDouble, readDouble } from "../../arguments/double.ts";

/** Longer texts are no numbers. */
const TEXT_BYTES_MAX = 255;
const SPACES_BEFORE = /^[\t-\r ]+/;
const NOT_A_NUMBER = /^[+-]?nan(?:\(\w*\))?$/i;

/** The number that the text `bytes[start, end)` is, as C's strtod reads it; 0 when it is none. */
export function textNumber(bytes: Buffer, start: number, end: number): number {
  if (start === end || end - start > TEXT_BYTES_MAX) return 0;
  const plain = parseDouble(bytes, start, end);
  if (!Number.isNaN(plain)) return plain;
  const [text] = bytes.toString("latin1", start, end).split("\0", 1);
  const written = text.replace(SPACES_BEFORE, "");
  const value = readDouble(written);
  return Number.isNaN(value) && !NOT_A_NUMBER.test(written) ? 0 : value;
}
