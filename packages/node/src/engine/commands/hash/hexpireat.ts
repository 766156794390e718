import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { expireFields } from "./expire-fields.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HEXPIREAT key unix-time-seconds [NX | XX | GT | LT] FIELDS numfields field [field ...] */
export const hexpireat: WriteCommand = {
  kind: "write",
  name: "hexpireat",
  summary: "Sets the expiration time of fields of a hash to a Unix time in seconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  group: "hash",
  arity: -6,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    { name: "unix-time-seconds", type: "unix-time" },
    {
      name: "condition",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
        { name: "gt", type: "pure-token", token: "GT" },
        { name: "lt", type: "pure-token", token: "LT" },
      ],
    },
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
  cost: costPerArgument(3 * SEEK_NS),
  run: (context) => expireFields(context, { unit: "seconds", origin: "epoch" }, "hexpireat"),
};
