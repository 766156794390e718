import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openSetToRead } from "./open-set.ts";
import { basicCost } from "../costs.ts";

/** SCARD key */
export const scard: ReadCommand = {
  kind: "read",
  name: "scard",
  summary: "Returns the number of members of a set",
  complexity: "O(1)",
  since: "1.0.0",
  group: "set",
  arity: 2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "set", "fast"],
  keySpecs: [
    {
      flags: ["RO"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
  ],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0 }],
  cost: basicCost,
  run: runScard,
};

function runScard(context: KeyContext): void {
  const set = openSetToRead(context, 1);
  if (set !== null) context.reply.integer(set.length);
}
