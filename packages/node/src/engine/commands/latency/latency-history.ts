import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";

/** LATENCY HISTORY event */
export const latencyHistory: EdgeCommand = {
  kind: "edge",
  name: "latency|history",
  summary: "Returns the latency samples of an event",
  complexity: "O(1)",
  since: "2.8.13",
  group: "server",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [{ name: "event", type: "string" }],
  tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"],
  run: runHistory,
};

function runHistory({ argv, reply, server }: EdgeContext): void {
  const name = argv.latin1(2);
  const samples = server.latency.events().find((event) => event.name === name)?.samples ?? [];
  reply.array(samples.length);
  for (const { atSeconds, milliseconds } of samples) {
    reply.array(2);
    reply.integer(atSeconds);
    reply.integer(milliseconds);
  }
}
