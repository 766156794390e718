import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import { quotedArgument } from "../registry/refusal.ts";
import { delayGraph } from "./delay-graph.ts";

/** LATENCY GRAPH event */
export const latencyGraph: EdgeCommand = {
  kind: "edge",
  name: "latency|graph",
  summary: "Returns a latency graph for an event",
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
  run: runGraph,
};

function runGraph({ argv, reply, server }: EdgeContext): void {
  const name = argv.latin1(2);
  const event = server.latency.events().find((one) => one.name === name);
  if (event === undefined) {
    return reply.error(`ERR No samples available for event '${quotedArgument(argv, 2)}'`);
  }
  return reply.verbatim("txt", delayGraph(event, Math.floor(server.nowMs() / 1000)));
}
