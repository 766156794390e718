import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { pushElements } from "./push-elements.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** LPUSHX key element [element ...] */
export const lpushx: WriteCommand = {
  kind: "write",
  name: "lpushx",
  summary: "Adds elements at the head of a list only if it exists",
  complexity: "O(1) for each element",
  since: "2.2.0",
  group: "list",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "list", "fast"],
  keySpecs: [keyAt(1, "RW", "insert")],
  arguments: [KEY, { name: "element", type: "string", flags: ["multiple"] }],
  history: [["4.0.0", "Accepts multiple elements."]],
  cost: basicCost,
  run: (context) => pushElements(context, "start", false),
};
