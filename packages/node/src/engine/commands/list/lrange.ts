import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { NOT_AN_INTEGER } from "../error-texts.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { integerArgument, spanOf } from "./ranks.ts";
import { listRangeCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** LRANGE key start stop */
export const lrange: ReadCommand = {
  kind: "read",
  name: "lrange",
  summary: "Returns the elements between two indexes of a list",
  complexity: "O(S+N) for N elements that begin S away from the nearer end",
  since: "1.0.0",
  group: "list",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "list", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "start", type: "integer" }, { name: "stop", type: "integer" }],
  cost: listRangeCost,
  run: runLrange,
};

function runLrange(context: KeyContext): void {
  const { argv, keyspace, reply } = context;
  const start = integerArgument(argv, 2);
  const stop = integerArgument(argv, 3);
  if (Number.isNaN(start + stop)) {
    reply.error(NOT_AN_INTEGER);
    return;
  }
  const ref = findOfTypeToRead(context, 1, ValueType.List);
  if (ref === OTHER_TYPE) return;
  if (ref === 0) {
    reply.array(0);
    return;
  }
  const { first, count } = spanOf(start, stop, keyspace.lists.length(ref));
  reply.array(count);
  keyspace.lists.read(ref, first, count, reply);
}
