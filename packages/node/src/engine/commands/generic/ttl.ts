import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { replyExpiry } from "./reply-expiry.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** TTL key */
export const ttl: ReadCommand = {
  kind: "read",
  name: "ttl",
  summary: "Returns the time to live of a key in seconds",
  complexity: "O(1)",
  since: "1.0.0",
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
  run: runTtl,
};

function runTtl(context: KeyContext): void {
  replyExpiry(context, { unit: "seconds", origin: "now" });
}
