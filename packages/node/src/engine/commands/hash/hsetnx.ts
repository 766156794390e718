import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { openHashToWrite } from "./open-hash.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HSETNX key field value */
export const hsetnx: WriteCommand = {
  kind: "write",
  name: "hsetnx",
  summary: "Sets a field of a hash unless it exists",
  complexity: "O(1)",
  since: "2.0.0",
  group: "hash",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "insert")],
  arguments: [KEY, { name: "field", type: "string" }, { name: "value", type: "string" }],
  cost: seekCost,
  run: runHsetnx,
};

const field = new ArgumentRange();
const value = new ArgumentRange();

function runHsetnx(context: WriteContext): void {
  if (!openHashToWrite(context)) return;
  const { argv, keyspace, reply } = context;
  const { hashes } = keyspace;
  if (hashes.find(argv.buffer, argv.starts[2], argv.ends[2])) {
    reply.integer(0);
    return;
  }
  hashes.put(field.set(argv, 2), value.set(argv, 3));
  context.changed(1, KeyEvent.Hash, "hset");
  reply.integer(1);
}
