import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** SLOWLOG RESET */
export const slowlogReset: EdgeCommand = {
  kind: "edge",
  name: "slowlog|reset",
  summary: "Empties the slow log",
  complexity: "O(1)",
  since: "2.2.12",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  run: ({ reply, server }) => {
    server.slowLog.reset();
    reply.ok();
  },
};
