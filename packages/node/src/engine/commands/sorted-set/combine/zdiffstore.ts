import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { WriteCommand } from "../../command.ts";
import { storeCombination } from "./combination-reply.ts";
import { subtract } from "./combinations.ts";
import { combinationCost } from "../../combination-costs.ts";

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
  keySpecs: [
    {
      flags: ["OW", "update"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
    {
      flags: ["RO", "access"],
      beginSearch: { kind: "index", index: 2 },
      findKeys: { kind: "keynum", keyNumberIndex: 0, firstKey: 1, keyStep: 1 },
    },
  ],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "numkeys", type: "integer" },
    { name: "key", type: "key", keySpecIndex: 1, flags: ["multiple"] },
  ],
  grows: "byCopies",
  cost: combinationCost("difference", "storedSorted"),
  run: (context) => storeCombination(context, "zdiffstore", subtract),
};
