import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** SLOWLOG LEN */
export const slowlogLen: EdgeCommand = {
  kind: "edge",
  name: "slowlog|len",
  summary: "Returns the number of entries in the slow log",
  complexity: "O(1)",
  since: "2.2.12",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  tips: ["request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output"],
  run: ({ reply, server }) => reply.integer(server.slowLog.length),
};
