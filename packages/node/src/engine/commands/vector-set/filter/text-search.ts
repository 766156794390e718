import type { Operand } from "./operand.ts";

/** Buffer's own search compares so many bytes at each place at worst. */
const QUICK_BYTES_MAX = 64;

/** Whether the bytes of one text are in the other. Takes no more than a few steps for each byte of both, whatever they are. */
export function includesText(whole: Operand, part: Operand): boolean {
  const length = part.end - part.start;
  if (length > whole.end - whole.start) return false;
  const wanted = part.bytes.subarray(part.start, part.end);
  const searched = whole.bytes.subarray(whole.start, whole.end);
  return length <= QUICK_BYTES_MAX ? searched.includes(wanted) : includesLong(searched, wanted);
}

/** Knuth, Morris and Pratt: never looks at a byte of `searched` again. */
function includesLong(searched: Buffer, wanted: Buffer): boolean {
  const borders = bordersOf(wanted);
  let matched = 0;
  for (const byte of searched) {
    while (matched > 0 && wanted[matched] !== byte) matched = borders[matched - 1];
    if (wanted[matched] === byte) matched++;
    if (matched === wanted.length) return true;
  }
  return false;
}

/** For each beginning of the text, how long a shorter beginning is that it also ends with. */
function bordersOf(text: Buffer): Uint32Array {
  const borders = new Uint32Array(text.length);
  let length = 0;
  for (let at = 1; at < text.length; at++) {
    while (length > 0 && text[at] !== text[length]) length = borders[length - 1];
    if (text[at] === text[length]) length++;
    borders[at] = length;
  }
  return borders;
}
