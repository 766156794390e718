/** Maps an element to its register and rank, using MurmurHash64A with the seed of Redis. */
import { MurmurHash64 } from "../algorithms/murmur-hash.ts";

const SEED = 0xadc83b19;

const INDEX_BITS = 14;
const INDEX_MASK = 0x3fff;
const LOW_BITS = 32;
/** The rank if the remaining 50 bits are all 0. */
const RANK_MAX = 51;
const RANK_BITS = 6;
const RANK_MASK = 0x3f;

const hash = new MurmurHash64();

/** Returns the register and rank of `buffer[start, end)` in one number; see `registerOf` and `rankOf`. */
export function hashElement(buffer: Uint8Array, start: number, end: number): number {
  hash.take(buffer, start, end, SEED);
  const { low, high } = hash;
  return ((low & INDEX_MASK) << RANK_BITS) | rank(low, high);
}

export function registerOf(hashed: number): number {
  return hashed >>> RANK_BITS;
}

export function rankOf(hashed: number): number {
  return hashed & RANK_MASK;
}

/** Returns the 1-based position of the lowest set bit above the register's index bits. */
function rank(low: number, high: number): number {
  const rest = low >>> INDEX_BITS;
  if (rest !== 0) return lowestOne(rest) + 1;
  return high === 0 ? RANK_MAX : LOW_BITS - INDEX_BITS + lowestOne(high) + 1;
}

function lowestOne(value: number): number {
  return 31 - Math.clz32(value & -value);
}
