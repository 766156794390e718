import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { replyExpiry } from "./reply-expiry.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** PEXPIRETIME key */
export const pexpiretime: ReadCommand = {
  kind: "read",
  name: "pexpiretime",
  summary: "Returns the expiration time of a key as a Unix time in milliseconds",
  complexity: "O(1)",
  since: "7.0.0",
  group: "generic",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["keyspace", "read", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  cost: basicCost,
  run: runPExpireTime,
};

function runPExpireTime(context: KeyContext): void {
  replyExpiry(context, { unit: "milliseconds", origin: "epoch" });
}
