import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import { ALL_DATABASES } from "@ferrite/acl";

/** MONITOR: a second one on the same connection has no answer, as in Redis. */
export const monitor: EdgeCommand = {
  kind: "edge",
  name: "monitor",
  summary: "Streams the commands that the clients of this node run",
  differs: "each node shows only the commands of its own clients",
  complexity: "",
  since: "1.0.0",
  group: "server",
  arity: 1,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  databasesOf: () => ALL_DATABASES,
  keySpecs: [],
  arguments: [],
  run: runMonitor,
};

function runMonitor({ reply, client, answersNow }: EdgeContext): void {
  if (answersNow) return reply.error("ERR MONITOR isn't allowed for DENY BLOCKING client");
  if (client.isMonitor) return;
  client.isMonitor = true;
  reply.ok();
}
