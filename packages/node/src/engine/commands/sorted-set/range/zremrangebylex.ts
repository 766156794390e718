import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { WriteCommand } from "../../command.ts";
import { parseNames } from "./range-bounds.ts";
import { removeRange } from "./remove-range.ts";
import { rangeRemovalCost } from "./costs.ts";
import { KEY, keyAt } from "../../key-specs.ts";

/** ZREMRANGEBYLEX key min max */
export const zremrangebylex: WriteCommand = {
  kind: "write",
  name: "zremrangebylex",
  summary: "Removes the members within a lexicographical range",
  complexity: "O(log(N)+M) for M members out of N",
  since: "2.8.9",
  group: "sorted-set",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write"],
  categories: ["write", "sortedset", "slow"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, { name: "min", type: "string" }, { name: "max", type: "string" }],
  cost: rangeRemovalCost({ order: "name" }),
  run: (context) => removeRange(context, parseNames(context.argv, 2, 3), "zremrangebylex"),
};
