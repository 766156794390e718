/** The commands that count or remove a range of a sorted set. */
import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { ReadCommand, WriteCommand } from "../../command.ts";
import { seekCost } from "../../costs.ts";
import { KEY, keyAt } from "../../key-specs.ts";
import { rangeRemovalCost } from "./costs.ts";
import { countRange } from "./count-range.ts";
import { parseNames, parseRanks, parseScores } from "./range-bounds.ts";
import { removeRange } from "./remove-range.ts";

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
