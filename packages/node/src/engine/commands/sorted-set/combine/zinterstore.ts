import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { WriteCommand } from "../../command.ts";
import { storeCombination } from "./combination-reply.ts";
import { intersect } from "./combinations.ts";
import { combinationCost } from "../../combination-costs.ts";
import { countedKeys, keyAt } from "../../key-specs.ts";

/** ZINTERSTORE destination numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX>] */
export const zinterstore: WriteCommand = {
  kind: "write",
  name: "zinterstore",
  summary: "Stores the intersection of sorted sets",
  complexity:
    "O(N*K)+O(M*log(M)) in the worst case: K sorted sets, the smallest with N members, and M in " +
    "the result",
  since: "2.0.0",
  group: "sorted-set",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "movablekeys"],
  categories: ["write", "sortedset", "slow"],
  keySpecs: [keyAt(1, "OW", "update"), countedKeys(2, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "numkeys", type: "integer" },
    { name: "key", type: "key", keySpecIndex: 1, flags: ["multiple"] },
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
  ],
  grows: "byCopies",
  cost: combinationCost("intersection", "storedSorted"),
  run: (context) => storeCombination(context, "zinterstore", intersect),
};
