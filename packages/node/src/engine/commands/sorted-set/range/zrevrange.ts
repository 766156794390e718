import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { ReadCommand } from "../../command.ts";
import { readRange } from "./read-range.ts";
import type { RangeForm } from "./range-request.ts";
import { rangeCost } from "./costs.ts";
import { KEY, keyAt } from "../../key-specs.ts";

const FORM: RangeForm = { order: "rank", isReverse: true };

/** ZREVRANGE key start stop [WITHSCORES] */
export const zrevrange: ReadCommand = {
  kind: "read",
  name: "zrevrange",
  summary: "Returns a range of a sorted set by index, from the highest score down",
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
    { name: "start", type: "integer" },
    { name: "stop", type: "integer" },
    { name: "withscores", type: "pure-token", token: "WITHSCORES", flags: ["optional"] },
  ],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`ZRANGE` with the `REV` argument",
  cost: rangeCost(FORM),
  run: (context) => readRange(context, FORM),
};
