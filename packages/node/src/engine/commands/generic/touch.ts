import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findKeyUntouched } from "../lookup.ts";
import { basicCost } from "../costs.ts";
import { keyRange } from "../key-specs.ts";

/** TOUCH key [key ...] */
export const touch: ReadCommand = {
  kind: "read",
  name: "touch",
  summary: "Updates the last access time of keys and returns how many exist",
  complexity: "O(N) where N is the number of keys given",
  since: "3.2.1",
  group: "generic",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["keyspace", "read", "fast"],
  keySpecs: [keyRange(1, -1, "RO")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] }],
  tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
  cost: basicCost,
  run: runTouch,
};

/** Marks the keys as used on the node that was asked, whatever CLIENT NO-TOUCH says: idle times are each node's own. */
function runTouch(context: KeyContext): void {
  const { keyspace, nowMs } = context;
  let count = 0;
  for (let index = 1; index < context.argv.count; index++) {
    const ref = findKeyUntouched(context, index);
    if (ref === 0) continue;
    keyspace.touch(ref, nowMs);
    count++;
  }
  context.reply.integer(count);
}
