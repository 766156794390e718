import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findKeyUntouched } from "../lookup.ts";
import { basicCost } from "../costs.ts";
import { keyRange } from "../key-specs.ts";

/** EXISTS key [key ...] */
export const exists: ReadCommand = {
  kind: "read",
  name: "exists",
  summary: "Returns how many of the given keys exist",
  complexity: "O(N) where N is the number of keys given",
  since: "1.0.0",
  group: "generic",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["keyspace", "read", "fast"],
  keySpecs: [keyRange(1, -1, "RO")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] }],
  history: [["3.0.3", "Accepts multiple keys."]],
  tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
  cost: basicCost,
  run: runExists,
};

/** A key named twice counts twice. */
function runExists(context: KeyContext): void {
  let count = 0;
  for (let index = 1; index < context.argv.count; index++) {
    if (findKeyUntouched(context, index) !== 0) count++;
  }
  context.reply.integer(count);
}
