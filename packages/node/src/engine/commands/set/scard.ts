import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openSetToRead } from "./open-set.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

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
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY],
  cost: basicCost,
  run: runScard,
};

function runScard(context: KeyContext): void {
  const set = openSetToRead(context, 1);
  if (set !== null) context.reply.integer(set.length);
}
