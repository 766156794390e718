import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openHashToRead, replyValueOf } from "./open-hash.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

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
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "field", type: "string" }],
  cost: seekCost,
  run: runHget,
};

function runHget(context: KeyContext): void {
  if (openHashToRead(context)) replyValueOf(context, 2);
}
