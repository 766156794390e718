import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { setFields } from "./set-fields.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HMSET key field value [field value ...] */
export const hmset: WriteCommand = {
  kind: "write",
  name: "hmset",
  summary: "Sets several fields of a hash and returns OK",
  complexity: "O(N) where N is the number of fields given",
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
  docFlags: ["deprecated"],
  deprecatedSince: "4.0.0",
  replacedBy: "`HSET` with multiple field-value pairs",
  cost: seekCost,
  run: runHmset,
};

function runHmset(context: WriteContext): void {
  if (setFields(context, "hmset") !== null) context.reply.ok();
}
