import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../../command.ts";
import { readCombination } from "./combination-request.ts";
import { intersect } from "./combinations.ts";
import { combinationCost } from "../../combination-costs.ts";
import { countedKeys } from "../../key-specs.ts";

/** ZINTERCARD numkeys key [key ...] [LIMIT limit] */
export const zintercard: ReadCommand = {
  kind: "read",
  name: "zintercard",
  summary: "Returns the size of the intersection of sorted sets, up to a limit",
  complexity: "O(N*K) in the worst case: K sorted sets, the smallest with N members",
  since: "7.0.0",
  group: "sorted-set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "movablekeys"],
  categories: ["read", "sortedset", "slow"],
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [
    { name: "numkeys", type: "integer" },
    { name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] },
    { name: "limit", type: "integer", token: "LIMIT", flags: ["optional"] },
  ],
  cost: combinationCost("intersection", "count"),
  run: runZintercard,
};

function runZintercard(context: KeyContext): void {
  const form = { hasWeights: false, hasScores: false, hasLimit: true };
  const request = readCombination(context, 1, "zintercard", form);
  if (request === null) return;
  let count = 0;
  intersect(request, () => count++);
  context.reply.integer(count);
}
