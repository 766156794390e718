import { VECTOR_SETS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { openSetToRead } from "./found-set.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** VCARD key */
export const vcard: ReadCommand = {
  kind: "read",
  name: "vcard",
  summary: "Returns the number of elements of a vector set",
  complexity: "O(1)",
  since: "8.0.0",
  group: "vector-set",
  arity: 2,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: VECTOR_SETS_LEVEL,
  arguments: [KEY],
  cost: basicCost,
  run: runVcard,
};

function runVcard(context: KeyContext): void {
  const found = openSetToRead(context);
  if (found === "refused") return;
  context.reply.integer(found === "open" ? context.keyspace.vectorSets.count : 0);
}
