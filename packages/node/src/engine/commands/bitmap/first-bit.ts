/** Finds the first 0 or 1 bit, skipping whole words that cannot contain it. */

const NOT_FOUND = -1;
/** For shorter strings, creating a word view costs more than it saves. */
const VIEWED_BYTES_MIN = 256;

/** Returns the position of the first `bit` from `first` to `last` in the string at `start`, or -1. */
export function findBit(
  buffer: Uint8Array,
  start: number,
  bit: number,
  first: number,
  last: number,
): number {
  const firstByte = start + Math.floor(first / 8);
  const endByte = start + Math.floor(last / 8) + 1;
  // `skippedByte` is a byte without the wanted bit. The mask ignores the bits before `first`.
  const skippedByte = bit === 1 ? 0 : 0xff;
  let at = firstByte;
  let found = (buffer[at] ^ skippedByte) & (0xff >>> (first % 8));
  if (found === 0) {
    at = firstUnlike(buffer, firstByte + 1, endByte, skippedByte);
    if (at === endByte) return NOT_FOUND;
    found = buffer[at] ^ skippedByte;
  }
  const position = (at - start) * 8 + Math.clz32(found) - 24;
  return position <= last ? position : NOT_FOUND;
}

/** Returns the position of the first byte that differs from `skippedByte`, or `end`. */
function firstUnlike(buffer: Uint8Array, start: number, end: number, skippedByte: number): number {
  let at = start;
  if (end - start >= VIEWED_BYTES_MIN) {
    while (((buffer.byteOffset + at) & 3) !== 0) {
      if (buffer[at] !== skippedByte) return at;
      at++;
    }
    const words = new Int32Array(buffer.buffer, buffer.byteOffset + at, (end - at) >> 2);
    const skippedWord = skippedByte === 0 ? 0 : -1;
    let word = 0;
    while (word < words.length && words[word] === skippedWord) word++;
    at += word * 4;
  }
  while (at < end && buffer[at] === skippedByte) at++;
  return at;
}
