import { ValueType, type EntryRef } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { listSearchCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** LINSERT key <BEFORE | AFTER> pivot element */
export const linsert: WriteCommand = {
  kind: "write",
  name: "linsert",
  summary: "Inserts an element before or after another element of a list",
  complexity: "O(N) where N is the number of elements before the pivot",
  since: "2.2.0",
  group: "list",
  arity: 5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "list", "slow"],
  keySpecs: [keyAt(1, "RW", "insert")],
  arguments: [
    KEY,
    {
      name: "where",
      type: "oneof",
      arguments: [
        { name: "before", type: "pure-token", token: "BEFORE" },
        { name: "after", type: "pure-token", token: "AFTER" },
      ],
    },
    { name: "pivot", type: "string" },
    { name: "element", type: "string" },
  ],
  cost: listSearchCost(3),
  run: runLinsert,
};

function runLinsert(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const isBehind = argv.isWord(2, "AFTER");
  if (!isBehind && !argv.isWord(2, "BEFORE")) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  const ref = findOfType(context, 1, ValueType.List);
  if (ref === OTHER_TYPE) return;
  if (ref === 0) {
    reply.integer(0);
    return;
  }
  const pivot = rankOfPivot(context, ref);
  if (pivot === -1) {
    reply.integer(-1);
    return;
  }
  const element = { buffer: argv.buffer, start: argv.starts[4], end: argv.ends[4] };
  const list = keyspace.lists.insert(ref, isBehind ? pivot + 1 : pivot, element);
  context.changed(1, KeyEvent.List, "linsert");
  reply.integer(keyspace.lists.length(list));
}

/** Of the first element equal to argument 3, or -1. */
function rankOfPivot({ argv, keyspace }: WriteContext, ref: EntryRef): number {
  let found = -1;
  const pivot = { buffer: argv.buffer, start: argv.starts[3], end: argv.ends[3] };
  const everywhere = { rank: 0, count: Infinity, isBackward: false };
  keyspace.lists.search(ref, pivot, everywhere, (rank) => {
    found = rank;
    return false;
  });
  return found;
}
