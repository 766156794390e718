import { REDIS_8_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** CLIENT CAPA capability [capability ...], from Valkey */
export const clientCapa: EdgeCommand = {
  kind: "edge",
  name: "client|capa",
  summary: "Declares capabilities of the client, as in Valkey",
  complexity: "O(1)",
  since: "8.0.0",
  group: "connection",
  arity: -3,
  needsLevel: REDIS_8_LEVEL,
  flags: ["noscript", "loading", "stale", "allow_busy"],
  categories: ["slow", "connection"],
  differs: "has no effect, because every node accepts writes and none redirects",
  keySpecs: [],
  arguments: [{ name: "capability", type: "string", flags: ["multiple"] }],
  run: ({ reply }) => reply.ok(),
};
