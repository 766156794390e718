import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { ReadCommand } from "../../command.ts";
import { readRange } from "./read-range.ts";
import type { RangeForm } from "./range-request.ts";
import { rangeCost } from "./costs.ts";
import { KEY, keyAt } from "../../key-specs.ts";

const FORM: RangeForm = { order: "score", isReverse: false };

/** ZRANGEBYSCORE key min max [WITHSCORES] [LIMIT offset count] */
export const zrangebyscore: ReadCommand = {
  kind: "read",
  name: "zrangebyscore",
  summary: "Returns the members whose scores are within a range",
  complexity: "O(log(N)+M) for M members out of N",
  since: "1.0.5",
  group: "sorted-set",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "sortedset", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    { name: "min", type: "double" },
    { name: "max", type: "double" },
    {
      name: "withscores",
      type: "pure-token",
      token: "WITHSCORES",
      since: "2.0.0",
      flags: ["optional"],
    },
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
  history: [["2.0.0", "Added the `WITHSCORES` option."]],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`ZRANGE` with the `BYSCORE` argument",
  cost: rangeCost(FORM),
  run: (context) => readRange(context, FORM),
};
