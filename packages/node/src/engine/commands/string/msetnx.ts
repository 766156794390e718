import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { findKey } from "../lookup.ts";
import { storePairs } from "./pairs.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** MSETNX key value [key value ...] */
export const msetnx: WriteCommand = {
  kind: "write",
  name: "msetnx",
  summary: "Sets several strings if none of the keys exists",
  complexity: "O(N) where N is the number of keys given",
  since: "1.0.1",
  group: "string",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "string", "slow"],
  keySpecs: [
    {
      flags: ["OW", "insert"],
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
  tips: ["request_policy:multi_shard", "response_policy:agg_min"],
  cost: basicCost,
  run: runMsetNx,
};

/** All or nothing: one key that is there already keeps the others from being set. */
function runMsetNx(context: WriteContext): void {
  const { argv, reply } = context;
  if (argv.count % 2 === 0) {
    reply.error(wrongArityText(msetnx));
    return;
  }
  for (let index = 1; index < argv.count; index += 2) {
    if (findKey(context, index) !== 0) {
      reply.integer(0);
      return;
    }
  }
  storePairs(context);
  reply.integer(1);
}
