import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { WriteCommand } from "../../command.ts";
import { popFromKey } from "./pop-members.ts";
import { popCost, SEEK_NS } from "../../costs.ts";

/** ZPOPMAX key [count] */
export const zpopmax: WriteCommand = {
  kind: "write",
  name: "zpopmax",
  summary: "Removes and returns the members with the highest scores",
  complexity: "O(log(N)*M) for M members popped from N",
  since: "5.0.0",
  group: "sorted-set",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "sortedset", "fast"],
  keySpecs: [
    {
      flags: ["RW", "access", "delete"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
  ],
  arguments: [
    { name: "key", type: "key", keySpecIndex: 0 },
    { name: "count", type: "integer", flags: ["optional"] },
  ],
  cost: popCost(SEEK_NS),
  run: (context) => popFromKey(context, "highest"),
};
