import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";

/** LATENCY LATEST */
export const latencyLatest: EdgeCommand = {
  kind: "edge",
  name: "latency|latest",
  summary: "Returns the latest latency sample of each event",
  complexity: "O(1)",
  since: "2.8.13",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"],
  run: runLatest,
};

function runLatest({ reply, server }: EdgeContext): void {
  const events = server.latency.events();
  reply.array(events.length);
  for (const { name, samples, worstMilliseconds } of events) {
    const last = samples.at(-1);
    reply.array(4);
    reply.bulkText(name);
    reply.integer(last?.atSeconds ?? 0);
    reply.integer(last?.milliseconds ?? 0);
    reply.integer(worstMilliseconds);
  }
}
