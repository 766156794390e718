/**
 * MurmurHash64A and MurmurHash2, by Austin Appleby. 64-bit numbers are held as two 32-bit halves, because BigInt would
 * dominate the cost.
 */

/** The multiplier of MurmurHash64A, 0xc6a4a7935bd1e995. Its lower half is the multiplier of MurmurHash2. */
const FACTOR_HIGH = 0xc6a4a793;
const FACTOR_LOW = 0x5bd1e995;
const FACTOR_LOW_HEAD: number = FACTOR_LOW >>> 16;
const FACTOR_LOW_TAIL: number = FACTOR_LOW & 0xffff;

/** Holds the most recently computed hash as two signed 32-bit integers. */
export class MurmurHash64 {
  low = 0;
  high = 0;

  /** Hashes `buffer[start, end)`. */
  take(
    buffer: Uint8Array,
    start: number,
    end: number,
    seedLow: number,
    seedHigh: number = 0,
  ): void {
    const length = end - start;
    let low = Math.imul(length, FACTOR_LOW) ^ seedLow;
    let high = highOfProduct(length, 0) ^ seedHigh;
    let at = start;
    for (; at + 8 <= end; at += 8) {
      const first = word(buffer, at);
      const second = word(buffer, at + 4);
      let partHigh = highOfProduct(first, second);
      let partLow = Math.imul(first, FACTOR_LOW);
      partLow ^= partHigh >>> 15;
      partHigh = highOfProduct(partLow, partHigh);
      partLow = Math.imul(partLow, FACTOR_LOW);
      high = highOfProduct(low ^ partLow, high ^ partHigh);
      low = Math.imul(low ^ partLow, FACTOR_LOW);
    }
    if (at < end) {
      for (let shift = 0; at < end; at++, shift += 8) {
        if (shift < 32) low ^= buffer[at] << shift;
        else high ^= buffer[at] << (shift - 32);
      }
      high = highOfProduct(low, high);
      low = Math.imul(low, FACTOR_LOW);
    }
    low ^= high >>> 15;
    high = highOfProduct(low, high);
    low = Math.imul(low, FACTOR_LOW);
    this.low = low ^ (high >>> 15);
    this.high = high;
  }
}

/** Returns the 32-bit hash of `buffer[start, end)`. */
export function murmurHash2(buffer: Uint8Array, start: number, end: number, seed: number): number {
  let hash = seed ^ (end - start);
  let at = start;
  for (; at + 4 <= end; at += 4) {
    let part = Math.imul(word(buffer, at), FACTOR_LOW);
    part = Math.imul(part ^ (part >>> 24), FACTOR_LOW);
    hash = Math.imul(hash, FACTOR_LOW) ^ part;
  }
  if (at < end) {
    for (let shift = 0; at < end; at++, shift += 8) hash ^= buffer[at] << shift;
    hash = Math.imul(hash, FACTOR_LOW);
  }
  hash = Math.imul(hash ^ (hash >>> 13), FACTOR_LOW);
  return (hash ^ (hash >>> 15)) >>> 0;
}

function word(buffer: Uint8Array, at: number): number {
  return buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24);
}

/**
 * Returns the upper half of the product with the multiplier, modulo 2^64. The lower half is `Math.imul(low,
 * FACTOR_LOW)`.
 */
function highOfProduct(low: number, high: number): number {
  const head = low >>> 16;
  const tail = low & 0xffff;
  // Multiply 16-bit halves, so that products and carries stay below 2^32.
  const middle = head * FACTOR_LOW_TAIL + ((tail * FACTOR_LOW_TAIL) >>> 16);
  const carry = ((middle & 0xffff) + tail * FACTOR_LOW_HEAD) >>> 16;
  const upper = head * FACTOR_LOW_HEAD + (middle >>> 16) + carry;
  return (upper + Math.imul(low, FACTOR_HIGH) + Math.imul(high, FACTOR_LOW)) | 0;
}
