import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { addMembers } from "./add-members.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** ZADD key [NX | XX] [GT | LT] [CH] [INCR] score member [score member ...] */
export const zadd: WriteCommand = {
  kind: "write",
  name: "zadd",
  summary: "Adds members to a sorted set or updates their scores",
  differs: "stores the score -0 as 0; Redis keeps the sign in large sorted sets",
  complexity: "O(log(N)) for each member, in a sorted set of N",
  since: "1.2.0",
  group: "sorted-set",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "sortedset", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    {
      name: "condition",
      type: "oneof",
      since: "3.0.2",
      flags: ["optional"],
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
      ],
    },
    {
      name: "comparison",
      type: "oneof",
      since: "6.2.0",
      flags: ["optional"],
      arguments: [
        { name: "gt", type: "pure-token", token: "GT" },
        { name: "lt", type: "pure-token", token: "LT" },
      ],
    },
    { name: "change", type: "pure-token", token: "CH", since: "3.0.2", flags: ["optional"] },
    { name: "increment", type: "pure-token", token: "INCR", since: "3.0.2", flags: ["optional"] },
    {
      name: "score_member",
      type: "block",
      flags: ["multiple"],
      arguments: [
        { name: "score", type: "double" },
        { name: "member", type: "string" },
      ],
    },
  ],
  history: [
    ["2.4.0", "Accepts multiple members."],
    ["3.0.2", "Added the `XX`, `NX`, `CH` and `INCR` options."],
    ["6.2.0", "Added the `GT` and `LT` options."],
  ],
  cost: seekCost,
  run: (context) => addMembers(context, false),
};
