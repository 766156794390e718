import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openHashToRead, replyValueOf } from "./open-hash.ts";
import { seekCost } from "../costs.ts";

/** HGET key field */
export const hget: ReadCommand = {
  kind: "read",
  name: "hget",
  summary: "Returns a field of a hash",
  complexity: "O(1)",
  since: "2.0.0",
  group: "hash",
  arity: 3,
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
    { name: "field", type: "string" },
  ],
  cost: seekCost,
  run: runHget,
};

function runHget(context: KeyContext): void {
  if (openHashToRead(context)) replyValueOf(context, 2);
}
