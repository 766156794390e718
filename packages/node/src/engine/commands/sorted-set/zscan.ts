import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import { formatDouble, formatDoubleAs } from "../../resp/double.ts";
import { scanCollection } from "../collection-scan.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { collectionScanCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** ZSCAN key cursor [MATCH pattern] [COUNT count] */
export const zscan: ReadCommand = {
  kind: "read",
  name: "zscan",
  summary: "Iterates over the members and scores of a sorted set with a cursor",
  differs:
    "patterns longer than 4,096 bytes are rejected, because matching time grows with pattern " +
    "length",
  complexity: "O(1) per call, O(N) for the whole sorted set",
  since: "2.8.0",
  group: "sorted-set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "sortedset", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    { name: "cursor", type: "integer" },
    { name: "pattern", type: "pattern", token: "MATCH", flags: ["optional"] },
    { name: "count", type: "integer", token: "COUNT", flags: ["optional"] },
  ],
  tips: ["nondeterministic_output"],
  cost: collectionScanCost,
  run: runZscan,
};

function runZscan(context: KeyContext): void {
  const { sortedSets } = context.keyspace;
  scanCollection(context, ValueType.SortedSet, (ref, { cursor, count }, add) => {
    const textOf = sortedSets.isPacked(ref)
      ? (score: number) => packedScoreText(context.reply.redisVersion, score)
      : formatDouble;
    return sortedSets.scan(ref, cursor, count, (buffer, start, end, score) =>
      add(buffer.subarray(start, end), Buffer.from(textOf(score))),
    );
  });
}

/** Redis keeps whole scores of small sets as 64-bit integers, and shows them here without an exponent. */
function packedScoreText(redisVersion: number, score: number): string {
  const isWhole = Number.isInteger(score) && Math.abs(score) <= 2 ** 62;
  return isWhole ? BigInt(score).toString() : formatDoubleAs(redisVersion, score);
}
