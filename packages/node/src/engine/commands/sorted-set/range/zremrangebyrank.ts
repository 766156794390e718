import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { WriteCommand } from "../../command.ts";
import { parseRanks } from "./range-bounds.ts";
import { removeRange } from "./remove-range.ts";
import { rangeRemovalCost } from "./costs.ts";
import { KEY, keyAt } from "../../key-specs.ts";

/** ZREMRANGEBYRANK key start stop */
export const zremrangebyrank: WriteCommand = {
  kind: "write",
  name: "zremrangebyrank",
  summary: "Removes the members between two indexes",
  complexity: "O(log(N)+M) for M members out of N",
  since: "2.0.0",
  group: "sorted-set",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write"],
  categories: ["write", "sortedset", "slow"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, { name: "start", type: "integer" }, { name: "stop", type: "integer" }],
  cost: rangeRemovalCost({ order: "rank" }),
  run: (context) => removeRange(context, parseRanks(context.argv, 2, 3), "zremrangebyrank"),
};
