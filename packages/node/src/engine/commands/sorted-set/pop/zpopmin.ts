import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { WriteCommand } from "../../command.ts";
import { popFromKey } from "./pop-members.ts";
import { popCost, SEEK_NS } from "../../costs.ts";
import { KEY, keyAt } from "../../key-specs.ts";

/** ZPOPMIN key [count] */
export const zpopmin: WriteCommand = {
  kind: "write",
  name: "zpopmin",
  summary: "Removes and returns the members with the lowest scores",
  complexity: "O(log(N)*M) for M members popped from N",
  since: "5.0.0",
  group: "sorted-set",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "sortedset", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  arguments: [KEY, { name: "count", type: "integer", flags: ["optional"] }],
  cost: popCost(SEEK_NS),
  run: (context) => popFromKey(context, "lowest"),
};
