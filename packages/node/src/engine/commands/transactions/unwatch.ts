import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

export const unwatch: EdgeCommand = {
  kind: "edge",
  name: "unwatch",
  summary: "Unwatches all keys",
  complexity: "O(1)",
  since: "2.2.0",
  group: "transactions",
  arity: 1,
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  categories: ["fast", "transaction"],
  keySpecs: [],
  arguments: [],
  needsLevel: APPLICATIONS_LEVEL,
  run: ({ client, reply }) => {
    client.transaction.unwatch();
    reply.ok();
  },
};
