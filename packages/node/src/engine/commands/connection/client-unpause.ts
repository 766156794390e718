import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** CLIENT UNPAUSE */
export const clientUnpause: EdgeCommand = {
  kind: "edge",
  name: "client|unpause",
  summary: "Ends a pause: requests that wait are served",
  differs: "ends the pause of this node",
  complexity: "O(N) in the connections that wait",
  since: "6.2.0",
  group: "connection",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous", "connection"],
  keySpecs: [],
  arguments: [],
  run: ({ reply, server }) => {
    server.pause.end();
    reply.ok();
  },
};
