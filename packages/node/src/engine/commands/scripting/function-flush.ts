import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { subcommandSyntaxText } from "../registry/subcommand-syntax.ts";
import { basicCost } from "../costs.ts";

/** FUNCTION FLUSH [ASYNC | SYNC]: both mean the same. */
export const functionFlush: WriteCommand = {
  kind: "write",
  name: "function|flush",
  summary: "Deletes all libraries",
  complexity: "O(N) where N is the number of functions",
  since: "7.0.0",
  group: "scripting",
  arity: -2,
  flags: ["write", "noscript"],
  categories: ["write", "slow", "scripting"],
  keySpecs: [],
  arguments: [
    {
      name: "async",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "async", type: "pure-token", token: "ASYNC" },
        { name: "sync", type: "pure-token", token: "SYNC" },
      ],
    },
  ],
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  needsLevel: APPLICATIONS_LEVEL,
  cost: basicCost,
  run: ({ argv, reply, scripts }) => {
    if (argv.count > 3) return reply.error(subcommandSyntaxText(argv, "FUNCTION"));
    if (argv.count === 3 && !argv.isWord(2, "ASYNC") && !argv.isWord(2, "SYNC")) {
      return reply.error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
    }
    scripts.libraries.clear();
    reply.ok();
  },
};
