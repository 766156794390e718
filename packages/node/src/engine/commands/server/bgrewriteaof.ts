import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** BGREWRITEAOF: with a snapshot the log before it goes. */
export const bgrewriteaof: EdgeCommand = {
  kind: "edge",
  name: "bgrewriteaof",
  summary: "Starts compacting the Raft log",
  differs: "writes a snapshot, as `BGSAVE` does, so that the log up to that point can be discarded",
  complexity: "O(1)",
  since: "1.0.0",
  group: "server",
  arity: 1,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "no_async_loading"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  run: ({ reply, server }) => {
    server.replica.saves.save(() => undefined);
    reply.simple("Background append only file rewriting started");
  },
};
