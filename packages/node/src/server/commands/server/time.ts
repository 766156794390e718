import type { Reply } from "../../../engine/resp/reply.ts";
import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";

const MICROSECONDS_PER_SECOND = 1_000_000;

/** TIME: the cluster's clock, in seconds and microseconds. */
export const time: EdgeCommand = edge("time", "server", {
  summary: "Returns the cluster's time, by which keys expire",
  since: "2.6.0",
  flags: ["loading", "stale", "fast"],
  tips: ["nondeterministic_output"],
  run: ({ reply, server }) => replyTime(reply, server.clusterMicroseconds()),
  runInScript: (context) => replyTime(context.reply, context.nowMicroseconds()),
});

function replyTime(reply: Reply, microseconds: number): void {
  reply.array(2);
  reply.bulkText(String(Math.floor(microseconds / MICROSECONDS_PER_SECOND)));
  reply.bulkText(String(microseconds % MICROSECONDS_PER_SECOND));
}
