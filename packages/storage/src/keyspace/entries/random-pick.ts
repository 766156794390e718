import type { HashIndex } from "./hash-index.ts";
import { HASH_BITS, HASH_END } from "./hash.ts";

/** A hash range is assumed to hold at most this many entries. About one range in a million holds more. */
const RANGE_ENTRIES_MAX = 16;
const TRIES_MAX = 64;
const FALLBACK_ENTRIES_MAX = 4096;
/** If the current database has less than 1 / RARE of all keys, the pick is its first key after a random hash. */
const RARE = 16;

/**
 * Picks a random entry that satisfies `accepts`, or returns 0 if none is found.
 *
 * It draws a hash range with about three entries and an index below 16, and retries if the range has no entry at that index. The pick is
 * uniform and depends only on the keys and the random numbers, not on the index layout, so a script behaves the same on every replica.
 *
 * After 64 misses (nearly all entries have expired), it takes the first accepted entry after a random hash. It examines at most 4,096
 * entries, because bounded work matters more than finding the last key among millions.
 *
 * `among` selects the entries of the current database. Only those are counted, because the order of equal keys in different databases is
 * unspecified. `rarity` is the ratio of all entries to those, and scales the search limit for a small database.
 */
export function pickRandom(
  index: HashIndex,
  random: () => number,
  accepts: (reference: number) => boolean,
  { rarity, among }: { readonly rarity: number; readonly among: (reference: number) => boolean },
): number {
  if (index.size === 0) {
    return 0;
  }
  if (rarity > RARE) {
    const lookedAtMax = FALLBACK_ENTRIES_MAX * rarity;
    return firstBehind(index, Math.floor(random() * HASH_END), accepts, lookedAtMax);
  }
  const rangeBits = Math.min(HASH_BITS, Math.max(0, Math.floor(Math.log2(index.size)) - 1));
  const rangeHashes = 2 ** (HASH_BITS - rangeBits);
  for (let tries = 0; tries < TRIES_MAX; tries += 1) {
    const from = Math.floor(random() * 2 ** rangeBits) * rangeHashes;
    const number = Math.floor(random() * RANGE_ENTRIES_MAX);
    const reference = entryInRange(index, { from, end: from + rangeHashes, number }, among);
    if (reference !== 0 && accepts(reference)) {
      return reference;
    }
  }
  return firstBehind(index, Math.floor(random() * HASH_END), accepts, FALLBACK_ENTRIES_MAX);
}

/** Returns the entry at index `number` within the range, or 0. */
function entryInRange(
  index: HashIndex,
  range: { readonly from: number; readonly end: number; readonly number: number },
  among: (reference: number) => boolean,
): number {
  let before = 0;
  let found = 0;
  index.walk(range.from, Infinity, (reference, hash) => {
    if (hash >= range.end) {
      return false;
    }
    if (!among(reference)) return true;
    if (before === range.number) {
      found = reference;
    }
    before += 1;
    return found === 0;
  });
  return found;
}

function firstBehind(
  index: HashIndex,
  fromHash: number,
  accepts: (reference: number) => boolean,
  lookedAtMax: number,
): number {
  let left = lookedAtMax;
  let found = 0;
  const look = (reference: number): boolean => {
    left -= 1;
    if (found === 0 && accepts(reference)) {
      found = reference;
    }
    return found === 0 && left > 0;
  };
  index.walk(fromHash, Infinity, look);
  if (found === 0 && left > 0) {
    index.walk(0, Infinity, look);
  }
  return found;
}
