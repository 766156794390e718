import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { openSetToWrite } from "./open-set.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** SADD key member [member ...] */
export const sadd: WriteCommand = {
  kind: "write",
  name: "sadd",
  summary: "Adds members to a set",
  complexity: "O(1) for each member",
  since: "1.0.0",
  group: "set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "set", "fast"],
  keySpecs: [keyAt(1, "RW", "insert")],
  arguments: [KEY, { name: "member", type: "string", flags: ["multiple"] }],
  history: [["2.4.0", "Accepts multiple members."]],
  cost: seekCost,
  run: runSadd,
};

const member = new ArgumentRange();

function runSadd(context: WriteContext): void {
  if (!openSetToWrite(context, 1)) return;
  const { argv, keyspace, reply } = context;
  let added = 0;
  for (let index = 2; index < argv.count; index++) {
    if (keyspace.sets.add(member.set(argv, index))) added++;
  }
  if (added > 0) context.changed(1, KeyEvent.Set, "sadd");
  reply.integer(added);
}
