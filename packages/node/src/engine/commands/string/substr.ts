import { BASE_LEVEL } from "../../feature-level.ts";
import type { ReadCommand } from "../command.ts";
import { getRange } from "./range.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** SUBSTR key start end: the name GETRANGE had before Redis 2.0 */
export const substr: ReadCommand = {
  kind: "read",
  name: "substr",
  summary: "Returns a part of a string",
  complexity: "O(N) where N is the number of bytes returned",
  since: "1.0.0",
  group: "string",
  arity: 4,
  needsLevel: BASE_LEVEL,
  flags: ["readonly"],
  categories: ["read", "string", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "start", type: "integer" }, { name: "end", type: "integer" }],
  docFlags: ["deprecated"],
  deprecatedSince: "2.0.0",
  replacedBy: "`GETRANGE`",
  cost: basicCost,
  run: getRange,
};
