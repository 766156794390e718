import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";

/** LATENCY RESET [event ...] */
export const latencyReset: EdgeCommand = {
  kind: "edge",
  name: "latency|reset",
  summary: "Resets the recorded latency samples",
  complexity: "O(1)",
  since: "2.8.13",
  group: "server",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [{ name: "event", type: "string", flags: ["optional", "multiple"] }],
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  run: runReset,
};

function runReset({ argv, reply, server }: EdgeContext): void {
  const { latency } = server;
  if (argv.count === 2) return reply.integer(latency.reset());
  let count = 0;
  for (let index = 2; index < argv.count; index++) count += latency.reset(argv.latin1(index));
  return reply.integer(count);
}
