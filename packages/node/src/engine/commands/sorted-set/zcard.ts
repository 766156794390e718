import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** ZCARD key */
export const zcard: ReadCommand = {
  kind: "read",
  name: "zcard",
  summary: "Returns the number of members of a sorted set",
  complexity: "O(1)",
  since: "1.2.0",
  group: "sorted-set",
  arity: 2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "sortedset", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY],
  cost: basicCost,
  run: runZcard,
};

function runZcard(context: KeyContext): void {
  const { keyspace, reply } = context;
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref !== OTHER_TYPE) reply.integer(ref === 0 ? 0 : keyspace.sortedSets.length(ref));
}
