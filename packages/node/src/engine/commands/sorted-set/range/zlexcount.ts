import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { ReadCommand } from "../../command.ts";
import { countRange } from "./count-range.ts";
import { parseNames } from "./range-bounds.ts";
import { seekCost } from "../../costs.ts";
import { KEY, keyAt } from "../../key-specs.ts";

/** ZLEXCOUNT key min max */
export const zlexcount: ReadCommand = {
  kind: "read",
  name: "zlexcount",
  summary: "Returns the number of members of a sorted set within a lexicographical range",
  complexity: "O(log(N)) where N is the number of members of the sorted set",
  since: "2.8.9",
  group: "sorted-set",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "sortedset", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "min", type: "string" }, { name: "max", type: "string" }],
  cost: seekCost,
  run: (context) => countRange(context, parseNames(context.argv, 2, 3)),
};
