/**
 * Encodes scores as eight bytes that sort in numeric order: a big-endian double with the sign bit flipped, or with all bits flipped if it
 * is negative. 0 and -0 have the same encoding.
 */
export const SCORE_BYTES = 8;

const SIGN_BIT = 0x80000000;
const double = new Float64Array(1);
/** The low word first. */
const words = new Uint32Array(double.buffer);

/** The number of 32-bit words in a score. */
export const SCORE_WORDS = 2;

/** The high (0) or low (1) word of a score, as a signed integer that sorts like it. */
export function scoreWord(score: number, index: number): number {
  double[0] = score + 0;
  const negative = (words[1] | 0) >> 31;
  return index === 0 ? words[1] ^ (negative >>> 1) : words[0] ^ negative ^ SIGN_BIT;
}

export function writeScore(buffer: Uint8Array, at: number, score: number): void {
  const high = scoreWord(score, 0) ^ SIGN_BIT;
  const low = scoreWord(score, 1) ^ SIGN_BIT;
  buffer[at] = high >>> 24;
  buffer[at + 1] = high >>> 16;
  buffer[at + 2] = high >>> 8;
  buffer[at + 3] = high;
  buffer[at + 4] = low >>> 24;
  buffer[at + 5] = low >>> 16;
  buffer[at + 6] = low >>> 8;
  buffer[at + 7] = low;
}

export function readScore(buffer: Uint8Array, at: number): number {
  const high = (buffer[at] << 24) | (buffer[at + 1] << 16) | (buffer[at + 2] << 8) | buffer[at + 3];
  const low =
    (buffer[at + 4] << 24) | (buffer[at + 5] << 16) | (buffer[at + 6] << 8) | buffer[at + 7];
  const isNegative = high >= 0;
  words[0] = isNegative ? ~low : low;
  words[1] = isNegative ? ~high : high ^ SIGN_BIT;
  return double[0];
}
