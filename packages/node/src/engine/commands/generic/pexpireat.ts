import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { setExpiry } from "./set-expiry.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** PEXPIREAT key unix-time-milliseconds [NX | XX | GT | LT] */
export const pexpireat: WriteCommand = {
  kind: "write",
  name: "pexpireat",
  summary: "Sets the expiration time of a key to a Unix time in milliseconds",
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
    { name: "unix-time-milliseconds", type: "unix-time" },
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
  run: runPExpireAt,
};

function runPExpireAt(context: WriteContext): void {
  setExpiry(context, { unit: "milliseconds", origin: "epoch" }, "pexpireat");
}
