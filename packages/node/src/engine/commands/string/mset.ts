import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { storePairs } from "./pairs.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** MSET key value [key value ...] */
export const mset: WriteCommand = {
  kind: "write",
  name: "mset",
  summary: "Sets several strings",
  complexity: "O(N) where N is the number of keys given",
  since: "1.0.1",
  group: "string",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "string", "slow"],
  keySpecs: [
    {
      flags: ["OW", "update"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: -1, keyStep: 2, limit: 0 },
    },
  ],
  arguments: [
    {
      name: "key_value",
      type: "block",
      flags: ["multiple"],
      arguments: [KEY, { name: "value", type: "string" }],
    },
  ],
  tips: ["request_policy:multi_shard", "response_policy:all_succeeded"],
  cost: basicCost,
  run: runMset,
};

function runMset(context: WriteContext): void {
  if (context.argv.count % 2 === 0) {
    context.reply.error(wrongArityText(mset));
    return;
  }
  storePairs(context);
  context.reply.ok();
}
