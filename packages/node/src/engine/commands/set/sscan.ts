import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { ValueType } from "@ferrite/storage";
import { scanCollection } from "../collection-scan.ts";
import { collectionScanCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** SSCAN key cursor [MATCH pattern] [COUNT count] */
export const sscan: ReadCommand = {
  kind: "read",
  name: "sscan",
  summary: "Iterates over the members of a set with a cursor",
  differs:
    "patterns longer than 4,096 bytes are rejected, because matching time grows with pattern " +
    "length",
  complexity: "O(1) per call, O(N) for the whole set",
  since: "2.8.0",
  group: "set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "set", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    { name: "cursor", type: "integer" },
    { name: "pattern", type: "pattern", token: "MATCH", flags: ["optional"] },
    { name: "count", type: "integer", token: "COUNT", flags: ["optional"] },
  ],
  tips: ["nondeterministic_output"],
  cost: collectionScanCost,
  run: runSscan,
};

function runSscan(context: KeyContext): void {
  scanCollection(context, ValueType.Set, (ref, { cursor, count }, add) => {
    const set = context.keyspace.sets.open(ref);
    return set.scan(cursor, count, () => add(set.buffer.subarray(set.start, set.end)));
  });
}
