import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openHashToRead, replyValueOf } from "./open-hash.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HMGET key field [field ...] */
export const hmget: ReadCommand = {
  kind: "read",
  name: "hmget",
  summary: "Returns several fields of a hash",
  complexity: "O(N) where N is the number of fields given",
  since: "2.0.0",
  group: "hash",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "hash", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "field", type: "string", flags: ["multiple"] }],
  cost: seekCost,
  run: runHmget,
};

function runHmget(context: KeyContext): void {
  if (!openHashToRead(context)) return;
  const { argv, reply } = context;
  reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) replyValueOf(context, index);
}
