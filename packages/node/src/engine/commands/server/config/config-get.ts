import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand } from "../../command.ts";

/** CONFIG GET pattern [pattern ...] */
export const configGet: EdgeCommand = {
  kind: "edge",
  name: "config|get",
  summary: "Returns settings",
  differs: "secrets are `(redacted)`",
  complexity: "O(N) where N is the number of names given",
  since: "2.0.0",
  group: "server",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [
    {
      name: "parameter",
      type: "block",
      flags: ["multiple"],
      arguments: [{ name: "parameter", type: "string" }],
    },
  ],
  history: [["7.0.0", "Accepts multiple patterns."]],
  run: ({ argv, reply, server }) => {
    const patterns: string[] = [];
    for (let index = 2; index < argv.count; index++) patterns.push(argv.utf8(index));
    const pairs = server.settings.match(patterns);
    reply.map(pairs.length);
    for (const [name, value] of pairs) {
      reply.bulkText(name);
      reply.bulkText(value);
    }
  },
};
