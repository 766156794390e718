import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** CLIENT GETNAME */
export const clientGetname: EdgeCommand = {
  kind: "edge",
  name: "client|getname",
  summary: "Returns the name of this connection",
  complexity: "O(1)",
  since: "2.6.9",
  group: "connection",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["noscript", "loading", "stale"],
  categories: ["slow", "connection"],
  keySpecs: [],
  arguments: [],
  run: ({ reply, client }) => {
    if (client.name === "") reply.nullBulk();
    else reply.bulkText(client.name);
  },
};
