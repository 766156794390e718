import { spendSteps } from "./meter.ts";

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
