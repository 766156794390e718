import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { WriteCommand } from "../../command.ts";
import { parseScores } from "./range-bounds.ts";
import { removeRange } from "./remove-range.ts";
import { rangeRemovalCost } from "./costs.ts";
import { KEY, keyAt } from "../../key-specs.ts";

/** ZREMRANGEBYSCORE key min max */
export const zremrangebyscore: WriteCommand = {
  kind: "write",
  name: "zremrangebyscore",
  summary: "Removes the members whose scores are within a range",
  complexity: "O(log(N)+M) for M members out of N",
  since: "1.2.0",
  group: "sorted-set",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write"],
  categories: ["write", "sortedset", "slow"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, { name: "min", type: "double" }, { name: "max", type: "double" }],
  cost: rangeRemovalCost({ order: "score" }),
  run: (context) => removeRange(context, parseScores(context.argv, 2, 3), "zremrangebyscore"),
};
