/** Builders for the key specifications and the key argument that most commands declare. */
import type { CommandArgument, KeyFlag, KeySpec } from "./command.ts";

export const KEY: CommandArgument = { name: "key", type: "key", keySpecIndex: 0 };

/** One key, which is argument `index`. */
export function keyAt(index: number, ...flags: readonly KeyFlag[]): KeySpec {
  return keyRange(index, 0, ...flags);
}

/** The keys from argument `index` to `lastKey`. That counts from `index`, or from the end if it is negative. */
export function keyRange(index: number, lastKey: number, ...flags: readonly KeyFlag[]): KeySpec {
  return {
    flags,
    beginSearch: { kind: "index", index },
    findKeys: { kind: "range", lastKey, keyStep: 1, limit: 0 },
  };
}

/** Argument `index` is the number of the keys that follow it. */
export function countedKeys(index: number, ...flags: readonly KeyFlag[]): KeySpec {
  return {
    flags,
    beginSearch: { kind: "index", index },
    findKeys: { kind: "keynum", keyNumberIndex: 0, firstKey: 1, keyStep: 1 },
  };
}
