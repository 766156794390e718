import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { ReadCommand } from "../../command.ts";
import { replyCombination } from "./combination-reply.ts";
import { subtract } from "./combinations.ts";
import { combinationCost } from "../../combination-costs.ts";
import { countedKeys } from "../../key-specs.ts";

/** ZDIFF numkeys key [key ...] [WITHSCORES] */
export const zdiff: ReadCommand = {
  kind: "read",
  name: "zdiff",
  summary: "Returns the difference of sorted sets",
  complexity:
    "O(L + (N-K)log(N)) in the worst case: L members in all sorted sets, N in the first, K in " +
    "the result",
  since: "6.2.0",
  group: "sorted-set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "movablekeys"],
  categories: ["read", "sortedset", "slow"],
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [
    { name: "numkeys", type: "integer" },
    { name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] },
    { name: "withscores", type: "pure-token", token: "WITHSCORES", flags: ["optional"] },
  ],
  cost: combinationCost("difference", "sorted"),
  run: (context) => replyCombination(context, "zdiff", subtract),
};
