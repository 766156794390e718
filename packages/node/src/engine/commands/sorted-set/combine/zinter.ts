import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { ReadCommand } from "../../command.ts";
import { replyCombination } from "./combination-reply.ts";
import { intersect } from "./combinations.ts";
import { combinationCost } from "../../combination-costs.ts";
import { countedKeys } from "../../key-specs.ts";

/** ZINTER numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX>] [WITHSCORES] */
export const zinter: ReadCommand = {
  kind: "read",
  name: "zinter",
  summary: "Returns the intersection of sorted sets",
  complexity:
    "O(N*K)+O(M*log(M)) in the worst case: K sorted sets, the smallest with N members, and M in " +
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
    { name: "weight", type: "integer", token: "WEIGHTS", flags: ["optional", "multiple"] },
    {
      name: "aggregate",
      type: "oneof",
      token: "AGGREGATE",
      flags: ["optional"],
      arguments: [
        { name: "sum", type: "pure-token", token: "SUM" },
        { name: "min", type: "pure-token", token: "MIN" },
        { name: "max", type: "pure-token", token: "MAX" },
      ],
    },
    { name: "withscores", type: "pure-token", token: "WITHSCORES", flags: ["optional"] },
  ],
  cost: combinationCost("intersection", "sorted"),
  run: (context) => replyCombination(context, "zinter", intersect),
};
