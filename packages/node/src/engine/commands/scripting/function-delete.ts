import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { basicCost } from "../costs.ts";

/** FUNCTION DELETE library-name */
export const functionDelete: WriteCommand = {
  kind: "write",
  name: "function|delete",
  summary: "Deletes a library with its functions",
  complexity: "O(1)",
  since: "7.0.0",
  group: "scripting",
  arity: 3,
  flags: ["write", "noscript"],
  categories: ["write", "slow", "scripting"],
  keySpecs: [],
  arguments: [{ name: "library-name", type: "string" }],
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  needsLevel: APPLICATIONS_LEVEL,
  cost: basicCost,
  run: ({ argv, reply, scripts, slots }) => {
    // Cluster clients send the command to every shard, and the first call deletes it for all of them.
    if (scripts.libraries.delete(argv.latin1(2)) || slots?.isSharded === true) reply.ok();
    else reply.error("ERR Library not found");
  },
};
