import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { replyExpiry } from "./reply-expiry.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** PTTL key */
export const pttl: ReadCommand = {
  kind: "read",
  name: "pttl",
  summary: "Returns the time to live of a key in milliseconds",
  complexity: "O(1)",
  since: "2.6.0",
  group: "generic",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["keyspace", "read", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  history: [["2.8.0", "Returns -2 if the key does not exist."]],
  tips: ["nondeterministic_output"],
  cost: basicCost,
  run: runPTtl,
};

function runPTtl(context: KeyContext): void {
  replyExpiry(context, { unit: "milliseconds", origin: "now" });
}
