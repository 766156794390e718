import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { isHidden, replyKey } from "./key-list.ts";
import { randomKeyCost } from "./costs.ts";

/** RANDOMKEY */
export const randomkey: ReadCommand = {
  kind: "read",
  name: "randomkey",
  summary: "Returns a random key",
  complexity: "O(1)",
  since: "1.0.0",
  group: "generic",
  arity: 1,
  needsLevel: BASE_LEVEL,
  flags: ["readonly"],
  categories: ["keyspace", "read", "slow"],
  keySpecs: [],
  arguments: [],
  tips: ["request_policy:all_shards", "nondeterministic_output"],
  cost: randomKeyCost,
  run: runRandomKey,
};

/** While nearly all keys are hidden because slots are being moved, the reply may be nil. */
const DRAWS_MAX = 100;

function runRandomKey(context: KeyContext): void {
  for (let draws = 0; draws < DRAWS_MAX; draws++) {
    const ref = context.keyspace.randomKey(() => context.random(), context.nowMs);
    if (ref === 0) break;
    if (!isHidden(context, ref)) return replyKey(context, ref);
  }
  context.reply.nullBulk();
}
