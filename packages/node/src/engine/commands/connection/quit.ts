import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** QUIT: answers and closes. */
export const quit: EdgeCommand = {
  kind: "edge",
  name: "quit",
  summary: "Closes the connection",
  differs: "closes the connection also after `CLIENT REPLY OFF`; Redis 7.0 leaves it open",
  complexity: "O(1)",
  since: "1.0.0",
  group: "connection",
  arity: -1,
  needsLevel: BASE_LEVEL,
  flags: ["noscript", "loading", "stale", "fast", "no_auth", "allow_busy"],
  categories: ["fast", "connection"],
  keySpecs: [],
  arguments: [],
  run: ({ reply, client }) => {
    reply.ok();
    client.close(true);
  },
};
