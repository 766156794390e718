/** Counts bits that are 1, in 32-bit words where there are many. */

/** Shorter strings are counted without a view of words, which would have to be made. */
const VIEWED_BYTES_MIN = 256;
/** So many words are added before their sum is taken apart: 4 words have at most 128 bits in four bytes of it. */
const WORDS_AT_ONCE = 4;

/** The ones in `buffer[start, end)`. */
export function countOnes(buffer: Uint8Array, start: number, end: number): number {
  if (end - start < VIEWED_BYTES_MIN) return countInBytes(buffer, start, end);
  const firstWord = start + (-(buffer.byteOffset + start) & 3);
  const words = new Int32Array(
    buffer.buffer,
    buffer.byteOffset + firstWord,
    (end - firstWord) >> 2,
  );
  const rest = firstWord + words.length * 4;
  return (
    countInBytes(buffer, start, firstWord) + countInWords(words) + countInBytes(buffer, rest, end)
  );
}

/** The ones of a 32-bit word. */
export function onesOf(word: number): number {
  return sumOfBytes(onesByByte(word));
}

function countInBytes(buffer: Uint8Array, start: number, end: number): number {
  let ones = 0;
  let at = start;
  for (; at + 4 <= end; at += 4) {
    ones += onesOf(
      buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24),
    );
  }
  for (; at < end; at++) ones += onesOf(buffer[at]);
  return ones;
}

function countInWords(words: Int32Array): number {
  let ones = 0;
  let at = 0;
  for (; at + WORDS_AT_ONCE <= words.length; at += WORDS_AT_ONCE) {
    ones += sumOfBytes(
      onesByByte(words[at]) +
        onesByByte(words[at + 1]) +
        onesByByte(words[at + 2]) +
        onesByByte(words[at + 3]),
    );
  }
  for (; at < words.length; at++) ones += onesOf(words[at]);
  return ones;
}

/** In each byte of the result, how many ones that byte of `word` has. */
function onesByByte(word: number): number {
  const pairs = word - ((word >>> 1) & 0x55555555);
  const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return (nibbles + (nibbles >>> 4)) & 0x0f0f0f0f;
}

function sumOfBytes(word: number): number {
  return Math.imul(word, 0x01010101) >>> 24;
}
