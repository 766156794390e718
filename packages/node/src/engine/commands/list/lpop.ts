import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { popElements } from "./pop-elements.ts";
import { popCost, WALK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** LPOP key [count] */
export const lpop: WriteCommand = {
  kind: "write",
  name: "lpop",
  summary: "Removes and returns elements from the head of a list",
  complexity: "O(N) where N is the number of elements popped",
  since: "1.0.0",
  group: "list",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "list", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  arguments: [KEY, { name: "count", type: "integer", since: "6.2.0", flags: ["optional"] }],
  history: [["6.2.0", "Added the `count` argument."]],
  cost: popCost(WALK_NS),
  run: (context) => popElements(context, "start"),
};
