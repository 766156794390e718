import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { replyExpiry } from "./reply-expiry.ts";
import { basicCost } from "../costs.ts";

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
  keySpecs: [
    {
      flags: ["RO", "access"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
  ],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0 }],
  history: [["2.8.0", "Returns -2 if the key does not exist."]],
  tips: ["nondeterministic_output"],
  cost: basicCost,
  run: runTtl,
};

function runTtl(context: KeyContext): void {
  replyExpiry(context, { unit: "seconds", origin: "now" });
}
