import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { basicCost } from "../costs.ts";

/** SCRIPT FLUSH [ASYNC | SYNC]: both mean the same. */
export const scriptFlush: WriteCommand = {
  kind: "write",
  name: "script|flush",
  summary: "Removes all scripts from the script cache",
  complexity: "O(N) where N is the number of scripts",
  since: "2.6.0",
  group: "scripting",
  arity: -2,
  flags: ["noscript"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [
    {
      name: "async",
      type: "oneof",
      since: "6.2.0",
      flags: ["optional"],
      arguments: [
        { name: "async", type: "pure-token", token: "ASYNC" },
        { name: "sync", type: "pure-token", token: "SYNC" },
      ],
    },
  ],
  history: [["6.2.0", "Added the `ASYNC` and `SYNC` options."]],
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  needsLevel: APPLICATIONS_LEVEL,
  cost: basicCost,
  run: ({ argv, reply, scripts }) => {
    const isPlain = argv.count === 2;
    if (!isPlain && !(argv.count === 3 && (argv.isWord(2, "ASYNC") || argv.isWord(2, "SYNC")))) {
      return reply.error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    }
    scripts.cache.clear();
    reply.ok();
  },
};
