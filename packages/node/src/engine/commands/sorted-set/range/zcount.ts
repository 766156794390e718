import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { ReadCommand } from "../../command.ts";
import { countRange } from "./count-range.ts";
import { parseScores } from "./range-bounds.ts";
import { seekCost } from "../../costs.ts";
import { KEY, keyAt } from "../../key-specs.ts";

/** ZCOUNT key min max */
export const zcount: ReadCommand = {
  kind: "read",
  name: "zcount",
  summary: "Returns the number of members whose scores are within a range",
  complexity: "O(log(N)) where N is the number of members of the sorted set",
  since: "2.0.0",
  group: "sorted-set",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "sortedset", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "min", type: "double" }, { name: "max", type: "double" }],
  cost: seekCost,
  run: (context) => countRange(context, parseScores(context.argv, 2, 3)),
};
