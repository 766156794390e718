/** The commands that add elements at an end of a list. */
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";
import { pushElements } from "./push-elements.ts";

/** LPUSH key element [element ...] */
export const lpush: WriteCommand = {
  kind: "write",
  name: "lpush",
  summary: "Adds elements at the head of a list",
  complexity: "O(1) for each element",
  since: "1.0.0",
  group: "list",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "list", "fast"],
  keySpecs: [keyAt(1, "RW", "insert")],
  arguments: [KEY, { name: "element", type: "string", flags: ["multiple"] }],
  history: [["2.4.0", "Accepts multiple elements."]],
  cost: basicCost,
  run: (context) => pushElements(context, "start", true),
};

/** RPUSH key element [element ...] */
export const rpush: WriteCommand = {
  kind: "write",
  name: "rpush",
  summary: "Adds elements at the tail of a list",
  complexity: "O(1) for each element",
  since: "1.0.0",
  group: "list",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "list", "fast"],
  keySpecs: [keyAt(1, "RW", "insert")],
  arguments: [KEY, { name: "element", type: "string", flags: ["multiple"] }],
  history: [["2.4.0", "Accepts multiple elements."]],
  cost: basicCost,
  run: (context) => pushElements(context, "end", true),
};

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

/** RPUSHX key element [element ...] */
export const rpushx: WriteCommand = {
  kind: "write",
  name: "rpushx",
  summary: "Adds elements at the tail of a list only if it exists",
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
  run: (context) => pushElements(context, "end", false),
};
