import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { NOT_AN_INTEGER } from "../error-texts.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { tellRemoval } from "../removal-events.ts";
import { integerArgument, spanOf } from "./ranks.ts";
import { listTrimCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** LTRIM key start stop */
export const ltrim: WriteCommand = {
  kind: "write",
  name: "ltrim",
  summary: "Keeps the elements between two indexes of a list and removes the rest",
  complexity: "O(N) where N is the number of elements removed",
  since: "1.0.0",
  group: "list",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write"],
  categories: ["write", "list", "slow"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, { name: "start", type: "integer" }, { name: "stop", type: "integer" }],
  cost: listTrimCost,
  run: runLtrim,
};

function runLtrim(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const { lists } = keyspace;
  const start = integerArgument(argv, 2);
  const stop = integerArgument(argv, 3);
  if (Number.isNaN(start + stop)) {
    reply.error(NOT_AN_INTEGER);
    return;
  }
  const ref = findOfType(context, 1, ValueType.List);
  if (ref === OTHER_TYPE) return;
  if (ref !== 0) {
    const length = lists.length(ref);
    const { first, count } = spanOf(start, stop, length);
    if (count === 0) lists.remove(ref, 0, length);
    else lists.remove(lists.remove(ref, first + count, length - first - count), 0, first);
    tellRemoval(context, 1, KeyEvent.List, "ltrim", count === 0);
  }
  reply.ok();
}
