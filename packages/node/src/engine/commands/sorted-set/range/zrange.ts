import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { ReadCommand } from "../../command.ts";
import { readRange } from "./read-range.ts";
import type { RangeForm } from "./range-request.ts";
import { rangeCost } from "./costs.ts";
import { KEY, keyAt } from "../../key-specs.ts";

const FORM: RangeForm = {};

/** ZRANGE key start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES] */
export const zrange: ReadCommand = {
  kind: "read",
  name: "zrange",
  summary: "Returns a range of a sorted set by index, by score or in lexicographical order",
  complexity: "O(log(N)+M) for M members out of N",
  since: "1.2.0",
  group: "sorted-set",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "sortedset", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    { name: "start", type: "string" },
    { name: "stop", type: "string" },
    {
      name: "sortby",
      type: "oneof",
      since: "6.2.0",
      flags: ["optional"],
      arguments: [
        { name: "byscore", type: "pure-token", token: "BYSCORE" },
        { name: "bylex", type: "pure-token", token: "BYLEX" },
      ],
    },
    { name: "rev", type: "pure-token", token: "REV", since: "6.2.0", flags: ["optional"] },
    {
      name: "offset_count",
      type: "block",
      token: "LIMIT",
      since: "6.2.0",
      flags: ["optional"],
      arguments: [
        { name: "offset", type: "integer" },
        { name: "count", type: "integer" },
      ],
    },
    { name: "withscores", type: "pure-token", token: "WITHSCORES", flags: ["optional"] },
  ],
  history: [["6.2.0", "Added the `BYSCORE`, `BYLEX`, `REV` and `LIMIT` options."]],
  cost: rangeCost(FORM),
  run: (context) => readRange(context, FORM),
};
