import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findStringToRead, NOT_A_STRING } from "./value.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** STRLEN key */
export const strlen: ReadCommand = {
  kind: "read",
  name: "strlen",
  summary: "Returns the length of a string in bytes",
  complexity: "O(1)",
  since: "2.2.0",
  group: "string",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "string", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY],
  cost: basicCost,
  run: runStrlen,
};

function runStrlen(context: KeyContext): void {
  const ref = findStringToRead(context, 1);
  if (ref === NOT_A_STRING) return;
  context.reply.integer(ref === 0 ? 0 : context.keyspace.valueLength(ref));
}
