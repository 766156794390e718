/** Looks for a bit, passing over words in which it can not be. */

const NOT_FOUND = -1;
/** Shorter strings are searched without a view of words, which would have to be made. */
const VIEWED_BYTES_MIN = 256;

/** Where in the string at `start` the first `bit` is, from bit `first` to bit `last`, or -1. */
export function findBit(
  buffer: Uint8Array,
  start: number,
  bit: number,
  first: number,
  last: number,
): number {
  const firstByte = start + Math.floor(first / 8);
  const endByte = start + Math.floor(last / 8) + 1;
  // A byte that has nothing to offer; what is left of `first` in the first byte does not count.
  const dull = bit === 1 ? 0 : 0xff;
  let at = firstByte;
  let found = (buffer[at] ^ dull) & (0xff >>> (first % 8));
  if (found === 0) {
    at = firstUnlike(buffer, firstByte + 1, endByte, dull);
    if (at === endByte) return NOT_FOUND;
    found = buffer[at] ^ dull;
  }
  const position = (at - start) * 8 + Math.clz32(found) - 24;
  return position <= last ? position : NOT_FOUND;
}

/** Where the first byte is that is not `dull`, or `end`. */
function firstUnlike(buffer: Uint8Array, start: number, end: number, dull: number): number {
  let at = start;
  if (end - start >= VIEWED_BYTES_MIN) {
    while (((buffer.byteOffset + at) & 3) !== 0) {
      if (buffer[at] !== dull) return at;
      at++;
    }
    const words = new Int32Array(buffer.buffer, buffer.byteOffset + at, (end - at) >> 2);
    const dullWord = dull === 0 ? 0 : -1;
    let word = 0;
    while (word < words.length && words[word] === dullWord) word++;
    at += word * 4;
  }
  while (at < end && buffer[at] === dull) at++;
  return at;
}
