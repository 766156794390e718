import { BASE_LEVEL } from "../../feature-level.ts";
import type { ReadCommand } from "../command.ts";
import { getRange } from "./range.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** GETRANGE key start end */
export const getrange: ReadCommand = {
  kind: "read",
  name: "getrange",
  summary: "Returns a part of a string",
  complexity: "O(N) where N is the number of bytes returned",
  since: "2.4.0",
  group: "string",
  arity: 4,
  needsLevel: BASE_LEVEL,
  flags: ["readonly"],
  categories: ["read", "string", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "start", type: "integer" }, { name: "end", type: "integer" }],
  cost: basicCost,
  run: getRange,
};
