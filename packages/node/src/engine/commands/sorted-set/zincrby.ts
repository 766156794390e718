import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { addMembers } from "./add-members.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** ZINCRBY key increment member */
export const zincrby: WriteCommand = {
  kind: "write",
  name: "zincrby",
  summary: "Increments the score of a member",
  complexity: "O(log(N)) where N is the number of members of the sorted set",
  since: "1.2.0",
  group: "sorted-set",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "sortedset", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, { name: "increment", type: "integer" }, { name: "member", type: "string" }],
  cost: seekCost,
  run: (context) => addMembers(context, true),
};
