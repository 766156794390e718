import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { setFields } from "./set-fields.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HSET key field value [field value ...] */
export const hset: WriteCommand = {
  kind: "write",
  name: "hset",
  summary: "Sets fields of a hash and returns how many are new",
  complexity: "O(1) for each field",
  since: "2.0.0",
  group: "hash",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    {
      name: "field_value",
      type: "block",
      flags: ["multiple"],
      arguments: [
        { name: "field", type: "string" },
        { name: "value", type: "string" },
      ],
    },
  ],
  history: [["4.0.0", "Accepts multiple fields with their values."]],
  cost: seekCost,
  run: runHset,
};

function runHset(context: WriteContext): void {
  const added = setFields(context, "hset");
  if (added !== null) context.reply.integer(added);
}
