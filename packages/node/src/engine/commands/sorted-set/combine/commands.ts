/** The union, intersection and difference of sorted sets. */
import { combinationCost } from "../../combination-costs.ts";
import {
  arg,
  countedKeys,
  KEY,
  keyAt,
  multiple,
  oneOf,
  optional,
  read,
  word,
  write,
} from "../../builders.ts";
import type { CommandArgument, ReadCommand, WriteCommand } from "../../command.ts";
import { replyCombination, storeCombination } from "./combination-reply.ts";
import { readCombination } from "./combination-request.ts";
import { intersect, subtract, unite } from "./combinations.ts";

const HISTORY = [["8.8.0", "Added the `COUNT` aggregate."]] as const;

const AGGREGATE: CommandArgument = {
  ...optional(
    oneOf("aggregate", word("SUM"), word("MIN"), word("MAX"), { ...word("COUNT"), since: "8.8.0" }),
  ),
  token: "AGGREGATE",
};

/** ZUNION numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX | COUNT>] [WITHSCORES] */
export const zunion: ReadCommand = read("zunion", "sorted-set", {
  summary: "Returns the union of sorted sets",
  complexity: "O(N)+O(M*log(M)) for N members in all sorted sets, M in the result",
  since: "6.2.0",
  arity: -3,
  flags: ["readonly", "movablekeys"],
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [
    arg("numkeys", "integer"),
    multiple(KEY),
    optional(multiple(arg("weight", "integer", "WEIGHTS"))),
    AGGREGATE,
    optional(word("WITHSCORES")),
  ],
  history: HISTORY,
  cost: combinationCost("union", "sorted"),
  run: (context) => replyCombination(context, "zunion", unite),
});

/** ZUNIONSTORE destination numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX | COUNT>] */
export const zunionstore: WriteCommand = write("zunionstore", "sorted-set", {
  summary: "Stores the union of sorted sets",
  complexity: "O(N)+O(M log(M)): N members in all sorted sets, M in the result",
  since: "2.0.0",
  arity: -4,
  flags: ["write", "denyoom", "movablekeys"],
  keySpecs: [keyAt(1, "OW", "update"), countedKeys(2, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    arg("numkeys", "integer"),
    { name: "key", type: "key", keySpecIndex: 1, flags: ["multiple"] },
    optional(multiple(arg("weight", "integer", "WEIGHTS"))),
    AGGREGATE,
  ],
  history: HISTORY,
  grows: "byCopies",
  cost: combinationCost("union", "storedSorted"),
  run: (context) => storeCombination(context, "zunionstore", unite),
});

/** ZINTER numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX | COUNT>] [WITHSCORES] */
export const zinter: ReadCommand = read("zinter", "sorted-set", {
  summary: "Returns the intersection of sorted sets",
  complexity:
    "O(N*K)+O(M*log(M)) in the worst case: K sorted sets, the smallest with N members, and M in " +
    "the result",
  since: "6.2.0",
  arity: -3,
  flags: ["readonly", "movablekeys"],
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [
    arg("numkeys", "integer"),
    multiple(KEY),
    optional(multiple(arg("weight", "integer", "WEIGHTS"))),
    AGGREGATE,
    optional(word("WITHSCORES")),
  ],
  history: HISTORY,
  cost: combinationCost("intersection", "sorted"),
  run: (context) => replyCombination(context, "zinter", intersect),
});

/** ZINTERSTORE destination numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX | COUNT>] */
export const zinterstore: WriteCommand = write("zinterstore", "sorted-set", {
  summary: "Stores the intersection of sorted sets",
  complexity:
    "O(N*K)+O(M*log(M)) in the worst case: K sorted sets, the smallest with N members, and M in " +
    "the result",
  since: "2.0.0",
  arity: -4,
  flags: ["write", "denyoom", "movablekeys"],
  keySpecs: [keyAt(1, "OW", "update"), countedKeys(2, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    arg("numkeys", "integer"),
    { name: "key", type: "key", keySpecIndex: 1, flags: ["multiple"] },
    optional(multiple(arg("weight", "integer", "WEIGHTS"))),
    AGGREGATE,
  ],
  history: HISTORY,
  grows: "byCopies",
  cost: combinationCost("intersection", "storedSorted"),
  run: (context) => storeCombination(context, "zinterstore", intersect),
});

/** ZINTERCARD numkeys key [key ...] [LIMIT limit] */
export const zintercard: ReadCommand = read("zintercard", "sorted-set", {
  summary: "Returns the size of the intersection of sorted sets, up to a limit",
  complexity: "O(N*K) in the worst case: K sorted sets, the smallest with N members",
  since: "7.0.0",
  arity: -3,
  flags: ["readonly", "movablekeys"],
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [arg("numkeys", "integer"), multiple(KEY), optional(arg("limit", "integer", "LIMIT"))],
  cost: combinationCost("intersection", "count"),
  run(context) {
    const form = { hasWeights: false, hasScores: false, hasLimit: true };
    const request = readCombination(context, 1, "zintercard", form);
    if (request === null) return;
    let count = 0;
    intersect(request, () => count++);
    context.reply.integer(count);
  },
});

/** ZDIFF numkeys key [key ...] [WITHSCORES] */
export const zdiff: ReadCommand = read("zdiff", "sorted-set", {
  summary: "Returns the difference of sorted sets",
  complexity:
    "O(L + (N-K)log(N)) in the worst case: L members in all sorted sets, N in the first, K in " +
    "the result",
  since: "6.2.0",
  arity: -3,
  flags: ["readonly", "movablekeys"],
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [arg("numkeys", "integer"), multiple(KEY), optional(word("WITHSCORES"))],
  cost: combinationCost("difference", "sorted"),
  run: (context) => replyCombination(context, "zdiff", subtract),
});

/** ZDIFFSTORE destination numkeys key [key ...] */
export const zdiffstore: WriteCommand = write("zdiffstore", "sorted-set", {
  summary: "Stores the difference of sorted sets",
  complexity:
    "O(L + (N-K)log(N)) in the worst case: L members in all sorted sets, N in the first, K in " +
    "the result",
  since: "6.2.0",
  arity: -4,
  flags: ["write", "denyoom", "movablekeys"],
  keySpecs: [keyAt(1, "OW", "update"), countedKeys(2, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    arg("numkeys", "integer"),
    { name: "key", type: "key", keySpecIndex: 1, flags: ["multiple"] },
  ],
  grows: "byCopies",
  cost: combinationCost("difference", "storedSorted"),
  run: (context) => storeCombination(context, "zdiffstore", subtract),
});
