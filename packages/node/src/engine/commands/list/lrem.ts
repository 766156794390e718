import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { NOT_AN_INTEGER } from "../error-texts.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { tellRemoval } from "../removal-events.ts";
import { integerArgument } from "./ranks.ts";
import { listSearchCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** LREM key count element */
export const lrem: WriteCommand = {
  kind: "write",
  name: "lrem",
  summary: "Removes elements of a list that equal a value",
  complexity: "O(N+M) for a list of N from which M are removed",
  since: "1.0.0",
  group: "list",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write"],
  categories: ["write", "list", "slow"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, { name: "count", type: "integer" }, { name: "element", type: "string" }],
  cost: listSearchCost(3),
  run: runLrem,
};

function runLrem(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const count = integerArgument(argv, 2);
  if (Number.isNaN(count)) {
    reply.error(NOT_AN_INTEGER);
    return;
  }
  const ref = findOfType(context, 1, ValueType.List);
  if (ref === OTHER_TYPE) return;
  if (ref === 0) {
    reply.integer(0);
    return;
  }
  const element = { buffer: argv.buffer, start: argv.starts[3], end: argv.ends[3] };
  const limit = count === 0 ? Infinity : Math.abs(count);
  const length = keyspace.lists.length(ref);
  const removed = keyspace.lists.removeEqual(ref, element, limit, count < 0);
  if (removed > 0) tellRemoval(context, 1, KeyEvent.List, "lrem", removed === length);
  reply.integer(removed);
}
