import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { ReadCommand } from "../../command.ts";
import { readRange } from "./read-range.ts";
import type { RangeForm } from "./range-request.ts";
import { rangeCost } from "./costs.ts";
import { KEY, keyAt } from "../../key-specs.ts";

const FORM: RangeForm = { order: "score", isReverse: true };

/** ZREVRANGEBYSCORE key max min [WITHSCORES] [LIMIT offset count] */
export const zrevrangebyscore: ReadCommand = {
  kind: "read",
  name: "zrevrangebyscore",
  summary: "Returns the members whose scores are within a range, from the highest down",
  complexity: "O(log(N)+M) for M members out of N",
  since: "2.2.0",
  group: "sorted-set",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "sortedset", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    { name: "max", type: "double" },
    { name: "min", type: "double" },
    { name: "withscores", type: "pure-token", token: "WITHSCORES", flags: ["optional"] },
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
  history: [["2.1.6", "Added exclusive ranges with `(`."]],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`ZRANGE` with the `REV` and `BYSCORE` arguments",
  cost: rangeCost(FORM),
  run: (context) => readRange(context, FORM),
};
