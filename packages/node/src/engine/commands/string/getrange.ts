import { BASE_LEVEL } from "../../feature-level.ts";
import type { ReadCommand } from "../command.ts";
import { getRange } from "./range.ts";
import { basicCost } from "../costs.ts";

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
  keySpecs: [
    {
      flags: ["RO", "access"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
  ],
  arguments: [
    { name: "key", type: "key", keySpecIndex: 0 },
    { name: "start", type: "integer" },
    { name: "end", type: "integer" },
  ],
  cost: basicCost,
  run: getRange,
};
