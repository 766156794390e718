import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { ALL_DATABASES } from "@ferrite/acl";

/** MONITOR: a second call on the same connection gets no reply, as in Redis. */
export const monitor: EdgeCommand = edge("monitor", "server", {
  summary: "Streams the commands that the clients of this node run",
  differs: "each node shows only the commands of its own clients",
  complexity: "",
  since: "1.0.0",
  flags: ["admin", "noscript", "loading", "stale"],
  databasesOf: () => ALL_DATABASES,
  run({ reply, client, answersNow }) {
    if (answersNow) return reply.error("ERR MONITOR isn't allowed for DENY BLOCKING client");
    if (client.isMonitor) return;
    client.isMonitor = true;
    reply.ok();
  },
});
