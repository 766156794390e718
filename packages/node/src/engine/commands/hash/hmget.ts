import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openHashToRead, replyValueOf } from "./open-hash.ts";
import { seekCost } from "../costs.ts";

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
  keySpecs: [
    {
      flags: ["RO", "access"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
  ],
  arguments: [
    { name: "key", type: "key", keySpecIndex: 0 },
    { name: "field", type: "string", flags: ["multiple"] },
  ],
  cost: seekCost,
  run: runHmget,
};

function runHmget(context: KeyContext): void {
  if (!openHashToRead(context)) return;
  const { argv, reply } = context;
  reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) replyValueOf(context, index);
}
