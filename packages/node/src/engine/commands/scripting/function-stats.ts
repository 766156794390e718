import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** FUNCTION STATS: none is ever found running, as nothing else runs meanwhile. */
export const functionStats: EdgeCommand = {
  kind: "edge",
  name: "function|stats",
  summary: "Returns the running function and the number of functions",
  complexity: "O(1)",
  since: "7.0.0",
  group: "scripting",
  arity: 2,
  flags: ["noscript", "allow_busy"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
  needsLevel: APPLICATIONS_LEVEL,
  run: ({ reply, server }) => {
    const { all } = server.replica.scripts.libraries;
    reply.map(2);
    reply.bulkText("running_script");
    reply.nullBulk();
    reply.bulkText("engines");
    reply.map(1);
    reply.bulkText("LUA");
    reply.map(2);
    reply.bulkText("libraries_count");
    reply.integer(all.length);
    reply.bulkText("functions_count");
    reply.integer(all.reduce((sum, { functions }) => sum + functions.length, 0));
  },
};
