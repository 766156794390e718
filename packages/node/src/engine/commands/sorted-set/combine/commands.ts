/** The union, intersection and difference of sorted sets. */
import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import { combinationCost } from "../../combination-costs.ts";
import type { KeyContext, ReadCommand, WriteCommand } from "../../command.ts";
import { countedKeys, keyAt } from "../../key-specs.ts";
import { replyCombination, storeCombination } from "./combination-reply.ts";
import { readCombination } from "./combination-request.ts";
import { intersect, subtract, unite } from "./combinations.ts";

/** ZUNION numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX>] [WITHSCORES] */
export const zunion: ReadCommand = {
  kind: "read",
  name: "zunion",
  summary: "Returns the union of sorted sets",
  complexity: "O(N)+O(M*log(M)) for N members in all sorted sets, M in the result",
  since: "6.2.0",
  group: "sorted-set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "movablekeys"],
  categories: ["read", "sortedset", "slow"],
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [
    { name: "numkeys", type: "integer" },
    { name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] },
    { name: "weight", type: "integer", token: "WEIGHTS", flags: ["optional", "multiple"] },
    {
      name: "aggregate",
      type: "oneof",
      token: "AGGREGATE",
      flags: ["optional"],
      arguments: [
        { name: "sum", type: "pure-token", token: "SUM" },
        { name: "min", type: "pure-token", token: "MIN" },
        { name: "max", type: "pure-token", token: "MAX" },
      ],
    },
    { name: "withscores", type: "pure-token", token: "WITHSCORES", flags: ["optional"] },
  ],
  cost: combinationCost("union", "sorted"),
  run: (context) => replyCombination(context, "zunion", unite),
};

/** ZUNIONSTORE destination numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX>] */
export const zunionstore: WriteCommand = {
  kind: "write",
  name: "zunionstore",
  summary: "Stores the union of sorted sets",
  complexity: "O(N)+O(M log(M)): N members in all sorted sets, M in the result",
  since: "2.0.0",
  group: "sorted-set",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "movablekeys"],
  categories: ["write", "sortedset", "slow"],
  keySpecs: [keyAt(1, "OW", "update"), countedKeys(2, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "numkeys", type: "integer" },
    { name: "key", type: "key", keySpecIndex: 1, flags: ["multiple"] },
    { name: "weight", type: "integer", token: "WEIGHTS", flags: ["optional", "multiple"] },
    {
      name: "aggregate",
      type: "oneof",
      token: "AGGREGATE",
      flags: ["optional"],
      arguments: [
        { name: "sum", type: "pure-token", token: "SUM" },
        { name: "min", type: "pure-token", token: "MIN" },
        { name: "max", type: "pure-token", token: "MAX" },
      ],
    },
  ],
  grows: "byCopies",
  cost: combinationCost("union", "storedSorted"),
  run: (context) => storeCombination(context, "zunionstore", unite),
};

/** ZINTER numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX>] [WITHSCORES] */
export const zinter: ReadCommand = {
  kind: "read",
  name: "zinter",
  summary: "Returns the intersection of sorted sets",
  complexity:
    "O(N*K)+O(M*log(M)) in the worst case: K sorted sets, the smallest with N members, and M in " +
    "the result",
  since: "6.2.0",
  group: "sorted-set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "movablekeys"],
  categories: ["read", "sortedset", "slow"],
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [
    { name: "numkeys", type: "integer" },
    { name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] },
    { name: "weight", type: "integer", token: "WEIGHTS", flags: ["optional", "multiple"] },
    {
      name: "aggregate",
      type: "oneof",
      token: "AGGREGATE",
      flags: ["optional"],
      arguments: [
        { name: "sum", type: "pure-token", token: "SUM" },
        { name: "min", type: "pure-token", token: "MIN" },
        { name: "max", type: "pure-token", token: "MAX" },
      ],
    },
    { name: "withscores", type: "pure-token", token: "WITHSCORES", flags: ["optional"] },
  ],
  cost: combinationCost("intersection", "sorted"),
  run: (context) => replyCombination(context, "zinter", intersect),
};

/** ZINTERSTORE destination numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX>] */
export const zinterstore: WriteCommand = {
  kind: "write",
  name: "zinterstore",
  summary: "Stores the intersection of sorted sets",
  complexity:
    "O(N*K)+O(M*log(M)) in the worst case: K sorted sets, the smallest with N members, and M in " +
    "the result",
  since: "2.0.0",
  group: "sorted-set",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "movablekeys"],
  categories: ["write", "sortedset", "slow"],
  keySpecs: [keyAt(1, "OW", "update"), countedKeys(2, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "numkeys", type: "integer" },
    { name: "key", type: "key", keySpecIndex: 1, flags: ["multiple"] },
    { name: "weight", type: "integer", token: "WEIGHTS", flags: ["optional", "multiple"] },
    {
      name: "aggregate",
      type: "oneof",
      token: "AGGREGATE",
      flags: ["optional"],
      arguments: [
        { name: "sum", type: "pure-token", token: "SUM" },
        { name: "min", type: "pure-token", token: "MIN" },
        { name: "max", type: "pure-token", token: "MAX" },
      ],
    },
  ],
  grows: "byCopies",
  cost: combinationCost("intersection", "storedSorted"),
  run: (context) => storeCombination(context, "zinterstore", intersect),
};

/** ZINTERCARD numkeys key [key ...] [LIMIT limit] */
export const zintercard: ReadCommand = {
  kind: "read",
  name: "zintercard",
  summary: "Returns the size of the intersection of sorted sets, up to a limit",
  complexity: "O(N*K) in the worst case: K sorted sets, the smallest with N members",
  since: "7.0.0",
  group: "sorted-set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "movablekeys"],
  categories: ["read", "sortedset", "slow"],
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [
    { name: "numkeys", type: "integer" },
    { name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] },
    { name: "limit", type: "integer", token: "LIMIT", flags: ["optional"] },
  ],
  cost: combinationCost("intersection", "count"),
  run: runZintercard,
};

function runZintercard(context: KeyContext): void {
  const form = { hasWeights: false, hasScores: false, hasLimit: true };
  const request = readCombination(context, 1, "zintercard", form);
  if (request === null) return;
  let count = 0;
  intersect(request, () => count++);
  context.reply.integer(count);
}

/** ZDIFF numkeys key [key ...] [WITHSCORES] */
export const zdiff: ReadCommand = {
  kind: "read",
  name: "zdiff",
  summary: "Returns the difference of sorted sets",
  complexity:
    "O(L + (N-K)log(N)) in the worst case: L members in all sorted sets, N in the first, K in " +
    "the result",
  since: "6.2.0",
  group: "sorted-set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "movablekeys"],
  categories: ["read", "sortedset", "slow"],
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [
    { name: "numkeys", type: "integer" },
    { name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] },
    { name: "withscores", type: "pure-token", token: "WITHSCORES", flags: ["optional"] },
  ],
  cost: combinationCost("difference", "sorted"),
  run: (context) => replyCombination(context, "zdiff", subtract),
};

/** ZDIFFSTORE destination numkeys key [key ...] */
export const zdiffstore: WriteCommand = {
  kind: "write",
  name: "zdiffstore",
  summary: "Stores the difference of sorted sets",
  complexity:
    "O(L + (N-K)log(N)) in the worst case: L members in all sorted sets, N in the first, K in " +
    "the result",
  since: "6.2.0",
  group: "sorted-set",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "movablekeys"],
  categories: ["write", "sortedset", "slow"],
  keySpecs: [keyAt(1, "OW", "update"), countedKeys(2, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "numkeys", type: "integer" },
    { name: "key", type: "key", keySpecIndex: 1, flags: ["multiple"] },
  ],
  grows: "byCopies",
  cost: combinationCost("difference", "storedSorted"),
  run: (context) => storeCombination(context, "zdiffstore", subtract),
};
