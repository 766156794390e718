/** The first argument of the commands on probabilistic structures and vector sets, by what they do to it. */
import type { CommandArgument, KeyFlag, KeySpec } from "../command.ts";

export const KEY: CommandArgument = { name: "key", type: "key", keySpecIndex: 0 };

export const READ_KEY: readonly KeySpec[] = [firstArgument("RO", "access")];
/** It gets more, or comes into being. */
export const GROWN_KEY: readonly KeySpec[] = [firstArgument("RW", "insert")];
/** It is changed, and the answer says what it holds. */
export const CHANGED_KEY: readonly KeySpec[] = [firstArgument("RW", "access", "update")];
export const REDUCED_KEY: readonly KeySpec[] = [firstArgument("RW", "delete")];

/** For MERGE: what is written, and how many keys are read. */
export const MERGED_KEYS: readonly KeySpec[] = [
  firstArgument("RW", "access", "update"),
  {
    flags: ["RO", "access"],
    beginSearch: { kind: "index", index: 2 },
    findKeys: { kind: "keynum", keyNumberIndex: 0, firstKey: 1, keyStep: 1 },
  },
];

function firstArgument(...flags: readonly KeyFlag[]): KeySpec {
  return {
    flags,
    beginSearch: { kind: "index", index: 1 },
    findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
  };
}
