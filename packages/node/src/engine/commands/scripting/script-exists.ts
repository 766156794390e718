import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { hashOf } from "./run-script.ts";

/** SCRIPT EXISTS sha1 [sha1 ...] */
export const scriptExists: EdgeCommand = {
  kind: "edge",
  name: "script|exists",
  summary: "Checks whether scripts exist in the script cache",
  complexity: "O(N) where N is the number of scripts given",
  since: "2.6.0",
  group: "scripting",
  arity: -3,
  flags: ["noscript"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [{ name: "sha1", type: "string", flags: ["multiple"] }],
  tips: ["request_policy:all_shards", "response_policy:agg_logical_and"],
  needsLevel: APPLICATIONS_LEVEL,
  isConfirmed: true,
  run: ({ argv, reply, server }) => {
    reply.array(argv.count - 2);
    for (let index = 2; index < argv.count; index++) {
      reply.integer(server.replica.scripts.cache.byHash(hashOf(argv, index)) === undefined ? 0 : 1);
    }
  },
};
