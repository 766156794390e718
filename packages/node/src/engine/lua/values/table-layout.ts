/** The hash function and the size rules that decide the layout of a table. */
import { spendSteps } from "./meter.ts";
import type { LuaValue } from "./value.ts";

/** Hashing a string up to this length is covered by the instruction's step. */
export const FREE_HASH_BYTES = 64;

/** The string hash of Redis's Lua, which gives `pairs` the same order as there. */
export function hashString(text: string): number {
  const length = text.length;
  if (length > FREE_HASH_BYTES) spendSteps(length >>> 3);
  let hash = length;
  for (let at = length - 1; at >= 0; at--) {
    hash ^= (hash << 5) + (hash >>> 2) + text.charCodeAt(at);
  }
  return hash;
}

/** Chooses the size of a table's array part as Lua 5.1 does: a rehash counts the integer keys, and then calls `chooseArraySize`. */
const ARRAY_BITS_MAX = 26;
/** The number of counted keys in (2^(n-1), 2^n]. All are 0 between rehashes. */
const keyCounts = new Int32Array(ARRAY_BITS_MAX + 1);

/** The exponent of the smallest power of two that is at least `count`. */
export function bitsFor(count: number): number {
  return 32 - Math.clz32(count - 1);
}

/** Returns 1, and counts the key, if it could be in an array part. */
export function countIndex(key: LuaValue): number {
  if (typeof key !== "number" || key <= 0 || (key | 0) !== key) return 0;
  if (key > 2 ** ARRAY_BITS_MAX) return 0;
  keyCounts[bitsFor(key)]++;
  return 1;
}

/** Counts the keys of an array part, and returns their number. */
export function countElements(array: readonly LuaValue[]): number {
  let total = 0;
  for (let at = 0, bits = 0; at < array.length && bits <= ARRAY_BITS_MAX; bits++) {
    const before = total;
    const end = Math.min(1 << bits, array.length);
    for (; at < end; at++) if (array[at] !== undefined) total++;
    keyCounts[bits] += total - before;
  }
  return total;
}

/** The largest power of two that would be more than half full, and how many of the `indexes` counted keys it would hold. */
export function chooseArraySize(indexes: number): { size: number; count: number } {
  let size = 0;
  let count = 0;
  for (let bits = 0, seen = 0; seen < indexes; bits++) {
    seen += keyCounts[bits];
    if (keyCounts[bits] > 0 && 2 * seen > 1 << bits) {
      size = 1 << bits;
      count = seen;
    }
    keyCounts[bits] = 0;
  }
  return { size, count };
}
