/** Population count, using 32-bit words for long strings. */

/** For shorter strings, creating a word view costs more than it saves. */
const VIEWED_BYTES_MIN = 256;
const WORDS_AT_ONCE = 8;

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

/**
 * The Harley-Seal method: carry-save adders sum the words for each bit position, with one digit of those sums in each of `ones`, `twos`
 * and `fours`. Only the carry out of `fours` is counted in the loop.
 */
function countInWords(words: Int32Array): number {
  let ones = 0;
  let twos = 0;
  let fours = 0;
  let eights = 0;
  let at = 0;
  for (; at + WORDS_AT_ONCE <= words.length; at += WORDS_AT_ONCE) {
    const first = carry(ones, words[at], words[at + 1]);
    ones ^= words[at] ^ words[at + 1];
    const second = carry(ones, words[at + 2], words[at + 3]);
    ones ^= words[at + 2] ^ words[at + 3];
    const third = carry(ones, words[at + 4], words[at + 5]);
    ones ^= words[at + 4] ^ words[at + 5];
    const fourth = carry(ones, words[at + 6], words[at + 7]);
    ones ^= words[at + 6] ^ words[at + 7];
    const low = carry(twos, first, second);
    twos ^= first ^ second;
    const high = carry(twos, third, fourth);
    twos ^= third ^ fourth;
    eights += onesOf(carry(fours, low, high));
    fours ^= low ^ high;
  }
  let count = 8 * eights + 4 * onesOf(fours) + 2 * onesOf(twos) + onesOf(ones);
  for (; at < words.length; at++) count += onesOf(words[at]);
  return count;
}

/** The bits that are set in at least two of the words. */
function carry(sum: number, a: number, b: number): number {
  return (a & b) | ((a ^ b) & sum);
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
