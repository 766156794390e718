/** Population count, using 32-bit words for long strings. */

/** For shorter strings, creating a word view costs more than it saves. */
const VIEWED_BYTES_MIN = 256;
/**
 * The per-byte counts of this many words are added before `sumOfBytes`. Four words have at most 128 set bits, which
 * fits in a byte.
 */
const WORDS_AT_ONCE = 4;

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

/** Counts the set bits of a 32-bit word. */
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

/** Each byte of the result is the number of set bits in that byte of `word`. */
function onesByByte(word: number): number {
  const pairs = word - ((word >>> 1) & 0x55555555);
  const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return (nibbles + (nibbles >>> 4)) & 0x0f0f0f0f;
}

function sumOfBytes(word: number): number {
  return Math.imul(word, 0x01010101) >>> 24;
}
