import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import { delayReport } from "./delay-report.ts";

/** LATENCY DOCTOR */
export const latencyDoctor: EdgeCommand = {
  kind: "edge",
  name: "latency|doctor",
  summary: "Returns a human-readable latency analysis report",
  differs: "the report uses Ferrite's own wording",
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
  run: runDoctor,
};

function runDoctor({ reply, server }: EdgeContext): void {
  const isOff = server.settings.get("latency-monitor-threshold") === "0";
  const events = server.latency.events();
  reply.verbatim("txt", delayReport(events, { isOff, nowSeconds: server.nowMs() / 1000 }));
}
