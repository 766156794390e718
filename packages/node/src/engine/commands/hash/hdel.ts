import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { tellRemoval } from "../removal-events.ts";
import { openHashToWrite } from "./open-hash.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HDEL key field [field ...] */
export const hdel: WriteCommand = {
  kind: "write",
  name: "hdel",
  summary: "Removes fields from a hash",
  complexity: "O(N) where N is the number of fields given",
  since: "2.0.0",
  group: "hash",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, { name: "field", type: "string", flags: ["multiple"] }],
  history: [["2.4.0", "Accepts multiple fields."]],
  cost: seekCost,
  run: runHdel,
};

function runHdel(context: WriteContext): void {
  if (!openHashToWrite(context)) return;
  const { argv, keyspace, reply } = context;
  let removed = 0;
  for (let index = 2; index < argv.count; index++) {
    if (keyspace.hashes.delete(argv.buffer, argv.starts[index], argv.ends[index])) removed++;
  }
  if (removed > 0) tellRemoval(context, 1, KeyEvent.Hash, "hdel", keyspace.hashes.isMissing);
  reply.integer(removed);
}
