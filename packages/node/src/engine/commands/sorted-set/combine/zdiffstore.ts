import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { WriteCommand } from "../../command.ts";
import { storeCombination } from "./combination-reply.ts";
import { subtract } from "./combinations.ts";
import { combinationCost } from "../../combination-costs.ts";
import { countedKeys, keyAt } from "../../key-specs.ts";

/** ZDIFFSTORE destination numkeys key [key ...] */
export const zdiffstore: WriteCommand = {
  kind: "write",
  name: "zdiffstore",
  summary: "Stores the difference of sorted sets",
  complexity:
    "O(L + (N-K)log(N)) in the worst case: L members in all sorted sets, N in the first, K in " +
    "the result",
  since: "6.2.0",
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
  ],
  grows: "byCopies",
  cost: combinationCost("difference", "storedSorted"),
  run: (context) => storeCombination(context, "zdiffstore", subtract),
};
