import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** CLIENT GETREDIR */
export const clientGetredir: EdgeCommand = {
  kind: "edge",
  name: "client|getredir",
  summary: "Returns the ID of the client that receives this connection's invalidation messages",
  complexity: "O(1)",
  since: "6.0.0",
  group: "connection",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["noscript", "loading", "stale"],
  categories: ["slow", "connection"],
  keySpecs: [],
  arguments: [],
  run: ({ reply, client }) => reply.integer(client.tracking?.redirectsTo ?? -1),
};
