import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { NOT_AN_INTEGER } from "../error-texts.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { integerArgument, rankOf } from "./ranks.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** LINDEX key index */
export const lindex: ReadCommand = {
  kind: "read",
  name: "lindex",
  summary: "Returns the element at an index of a list",
  complexity:
    "O(N) where N is the number of elements between it and the nearer end; O(1) at both ends",
  since: "1.0.0",
  group: "list",
  arity: 3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "list", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "index", type: "integer" }],
  cost: seekCost,
  run: runLindex,
};

function runLindex(context: KeyContext): void {
  const { argv, keyspace, reply } = context;
  const { lists } = keyspace;
  const ref = findOfTypeToRead(context, 1, ValueType.List);
  if (ref === OTHER_TYPE) return;
  if (ref === 0) {
    reply.nullBulk();
    return;
  }
  const position = integerArgument(argv, 2);
  if (Number.isNaN(position)) {
    reply.error(NOT_AN_INTEGER);
    return;
  }
  const length = lists.length(ref);
  const rank = rankOf(position, length);
  if (rank < 0 || rank >= length) reply.nullBulk();
  else lists.read(ref, rank, 1, reply);
}
