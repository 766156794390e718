import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** LLEN key */
export const llen: ReadCommand = {
  kind: "read",
  name: "llen",
  summary: "Returns the number of elements of a list",
  complexity: "O(1)",
  since: "1.0.0",
  group: "list",
  arity: 2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "list", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY],
  cost: basicCost,
  run: runLlen,
};

function runLlen(context: KeyContext): void {
  const { keyspace, reply } = context;
  const ref = findOfTypeToRead(context, 1, ValueType.List);
  if (ref !== OTHER_TYPE) reply.integer(ref === 0 ? 0 : keyspace.lists.length(ref));
}
