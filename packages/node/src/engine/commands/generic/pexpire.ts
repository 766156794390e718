import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { setExpiry } from "./set-expiry.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** PEXPIRE key milliseconds [NX | XX | GT | LT] */
export const pexpire: WriteCommand = {
  kind: "write",
  name: "pexpire",
  summary: "Sets the time to live of a key in milliseconds",
  complexity: "O(1)",
  since: "2.6.0",
  group: "generic",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "fast"],
  categories: ["keyspace", "write", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    { name: "milliseconds", type: "integer" },
    {
      name: "condition",
      type: "oneof",
      since: "7.0.0",
      flags: ["optional"],
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
        { name: "gt", type: "pure-token", token: "GT" },
        { name: "lt", type: "pure-token", token: "LT" },
      ],
    },
  ],
  history: [["7.0.0", "Added the `NX`, `XX`, `GT` and `LT` options."]],
  cost: basicCost,
  run: runPExpire,
};

function runPExpire(context: WriteContext): void {
  setExpiry(context, { unit: "milliseconds", origin: "now" }, "pexpire");
}
