import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { NO_SUCH_KEY, NOT_AN_INTEGER } from "../error-texts.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { integerArgument, rankOf } from "./ranks.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** LSET key index element */
export const lset: WriteCommand = {
  kind: "write",
  name: "lset",
  summary: "Replaces the element at an index of a list",
  complexity: "O(N) where N is the length of the list; O(1) at both ends",
  since: "1.0.0",
  group: "list",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "list", "slow"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [KEY, { name: "index", type: "integer" }, { name: "element", type: "string" }],
  cost: seekCost,
  run: runLset,
};

function runLset(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const { lists } = keyspace;
  const ref = findOfType(context, 1, ValueType.List);
  if (ref === OTHER_TYPE) return;
  if (ref === 0) {
    reply.error(NO_SUCH_KEY);
    return;
  }
  const position = integerArgument(argv, 2);
  if (Number.isNaN(position)) {
    reply.error(NOT_AN_INTEGER);
    return;
  }
  const length = lists.length(ref);
  const rank = rankOf(position, length);
  if (rank < 0 || rank >= length) {
    reply.error("ERR index out of range");
    return;
  }
  lists.replace(ref, rank, { buffer: argv.buffer, start: argv.starts[3], end: argv.ends[3] });
  context.changed(1, KeyEvent.List, "lset");
  reply.ok();
}
