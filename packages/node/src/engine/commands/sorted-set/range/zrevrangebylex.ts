import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { ReadCommand } from "../../command.ts";
import { readRange } from "./read-range.ts";
import type { RangeForm } from "./range-request.ts";
import { rangeCost } from "./costs.ts";
import { KEY, keyAt } from "../../key-specs.ts";

const FORM: RangeForm = { order: "name", isReverse: true };

/** ZREVRANGEBYLEX key max min [LIMIT offset count] */
export const zrevrangebylex: ReadCommand = {
  kind: "read",
  name: "zrevrangebylex",
  summary: "Returns the members within a lexicographical range, from the last to the first",
  complexity: "O(log(N)+M) for M members out of N",
  since: "2.8.9",
  group: "sorted-set",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "sortedset", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    { name: "max", type: "string" },
    { name: "min", type: "string" },
    {
      name: "offset_count",
      type: "block",
      token: "LIMIT",
      flags: ["optional"],
      arguments: [
        { name: "offset", type: "integer" },
        { name: "count", type: "integer" },
      ],
    },
  ],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`ZRANGE` with the `REV` and `BYLEX` arguments",
  cost: rangeCost(FORM),
  run: (context) => readRange(context, FORM),
};
