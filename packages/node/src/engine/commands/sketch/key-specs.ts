/** Key specifications of the commands on probabilistic structures and vector sets. */
import type { KeySpec } from "../command.ts";
import { countedKeys, keyAt } from "../builders.ts";

/** The command creates the key or adds to it. */
export const GROWN_KEY: readonly KeySpec[] = [keyAt(1, "RW", "insert")];
export const REDUCED_KEY: readonly KeySpec[] = [keyAt(1, "RW", "delete")];

/** For MERGE: the destination, followed by `numkeys` sources. */
export const MERGED_KEYS: readonly KeySpec[] = [
  keyAt(1, "RW", "access", "update"),
  countedKeys(2, "RO", "access"),
];
