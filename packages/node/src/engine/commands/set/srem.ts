import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { tellRemoval } from "../removal-events.ts";
import { openSetToWrite } from "./open-set.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** SREM key member [member ...] */
export const srem: WriteCommand = {
  kind: "write",
  name: "srem",
  summary: "Removes members from a set",
  complexity: "O(N) where N is the number of members given",
  since: "1.0.0",
  group: "set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "set", "fast"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, { name: "member", type: "string", flags: ["multiple"] }],
  history: [["2.4.0", "Accepts multiple members."]],
  cost: seekCost,
  run: runSrem,
};

function runSrem(context: WriteContext): void {
  if (!openSetToWrite(context, 1)) return;
  const { argv, keyspace, reply } = context;
  let removed = 0;
  for (let index = 2; index < argv.count; index++) {
    if (keyspace.sets.delete(argv.buffer, argv.starts[index], argv.ends[index])) removed++;
  }
  if (removed > 0) tellRemoval(context, 1, KeyEvent.Set, "srem", keyspace.sets.isMissing);
  reply.integer(removed);
}
