/** The first argument of the commands on probabilistic structures and vector sets, by what they do to it. */
import type { KeySpec } from "../command.ts";
import { countedKeys, keyAt } from "../builders.ts";

export const READ_KEY: readonly KeySpec[] = [keyAt(1, "RO", "access")];
/** It gets more, or comes into being. */
export const GROWN_KEY: readonly KeySpec[] = [keyAt(1, "RW", "insert")];
/** It is changed, and the answer says what it holds. */
export const CHANGED_KEY: readonly KeySpec[] = [keyAt(1, "RW", "access", "update")];
export const REDUCED_KEY: readonly KeySpec[] = [keyAt(1, "RW", "delete")];

/** For MERGE: what is written, and how many keys are read. */
export const MERGED_KEYS: readonly KeySpec[] = [
  keyAt(1, "RW", "access", "update"),
  countedKeys(2, "RO", "access"),
];
