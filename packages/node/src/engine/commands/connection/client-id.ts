import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** CLIENT ID */
export const clientId: EdgeCommand = {
  kind: "edge",
  name: "client|id",
  summary: "Returns the ID of the connection",
  complexity: "O(1)",
  since: "5.0.0",
  group: "connection",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["noscript", "loading", "stale"],
  categories: ["slow", "connection"],
  keySpecs: [],
  arguments: [],
  run: ({ reply, client }) => reply.integer(client.id),
};
