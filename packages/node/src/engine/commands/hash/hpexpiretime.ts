import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { ReadCommand } from "../command.ts";
import { replyFieldExpiry } from "./reply-field-expiry.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HPEXPIRETIME key FIELDS numfields field [field ...] */
export const hpexpiretime: ReadCommand = {
  kind: "read",
  name: "hpexpiretime",
  summary: "Returns the expiration times of hash fields as Unix times in milliseconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  group: "hash",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "hash", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    {
      name: "fields",
      type: "block",
      token: "FIELDS",
      arguments: [
        { name: "numfields", type: "integer" },
        { name: "field", type: "string", flags: ["multiple"] },
      ],
    },
  ],
  cost: seekCost,
  run: (context) => replyFieldExpiry(context, { unit: "milliseconds", origin: "epoch" }),
};
