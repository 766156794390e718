import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { ReadCommand } from "../command.ts";
import { replyRank } from "./member-rank.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** ZREVRANK key member [WITHSCORE] */
export const zrevrank: ReadCommand = {
  kind: "read",
  name: "zrevrank",
  summary: "Returns the rank of a member, by descending score",
  complexity: "O(log(N))",
  since: "2.0.0",
  group: "sorted-set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "sortedset", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    { name: "member", type: "string" },
    {
      name: "withscore",
      type: "pure-token",
      token: "WITHSCORE",
      since: "7.2.0",
      flags: ["optional"],
    },
  ],
  history: [["7.2.0", "`WITHSCORE`."]],
  cost: seekCost,
  run: (context) => replyRank(context, zrevrank),
};
