import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { ValueType } from "@ferrite/storage";
import { scanCollection } from "../collection-scan.ts";
import { collectionScanCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HSCAN key cursor [MATCH pattern] [COUNT count] [NOVALUES] */
export const hscan: ReadCommand = {
  kind: "read",
  name: "hscan",
  summary: "Iterates over the fields of a hash with a cursor",
  differs:
    "patterns longer than 4,096 bytes are rejected, because matching time grows with pattern " +
    "length",
  complexity: "O(1) per call, O(N) for the whole hash",
  since: "2.8.0",
  group: "hash",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "hash", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    { name: "cursor", type: "integer" },
    { name: "pattern", type: "pattern", token: "MATCH", flags: ["optional"] },
    { name: "count", type: "integer", token: "COUNT", flags: ["optional"] },
    {
      name: "novalues",
      type: "pure-token",
      token: "NOVALUES",
      since: "7.4.0",
      flags: ["optional"],
    },
  ],
  tips: ["nondeterministic_output"],
  cost: collectionScanCost,
  run: runHscan,
};

function runHscan(context: KeyContext): void {
  const { hashes } = context.keyspace;
  scanCollection(context, ValueType.Hash, (ref, range, add) => {
    hashes.open(ref, context.nowMs);
    return hashes.scan(range.cursor, range.count, () => {
      const { buffer } = hashes;
      add(
        buffer.subarray(hashes.fieldStart, hashes.fieldEnd),
        buffer.subarray(hashes.valueStart, hashes.valueEnd),
      );
    });
  });
}
