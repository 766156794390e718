import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { scriptCost } from "../costs.ts";

/** SCRIPT LOAD script */
export const scriptLoad: WriteCommand = {
  kind: "write",
  name: "script|load",
  summary: "Loads a script into the cluster's script cache without running it",
  complexity: "O(N) where N is the length of the script",
  since: "2.6.0",
  group: "scripting",
  arity: 3,
  flags: ["noscript", "stale"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [{ name: "script", type: "string" }],
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  needsLevel: APPLICATIONS_LEVEL,
  cost: scriptCost,
  run: ({ argv, reply, scripts, budget }) => {
    const script = scripts.cache.take(argv.latin1(2), "loaded", budget);
    if (typeof script === "string") reply.error(script);
    else reply.bulkText(script.hash);
  },
};
