import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** CLIENT UNPAUSE */
export const clientUnpause: EdgeCommand = {
  kind: "edge",
  name: "client|unpause",
  summary: "Resumes command processing for paused clients",
  differs: "resumes only the clients of this node",
  complexity: "O(N) where N is the number of paused connections",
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
