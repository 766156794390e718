import type { WriteCommand } from "../command.ts";
import { callFacts } from "./call-facts.ts";
import { textAsRead, runText } from "./run-script.ts";
import { scriptCost } from "../costs.ts";

/** EVAL script numkeys [key ...] [arg ...] */
export const evalCommand: WriteCommand = {
  ...callFacts("script", "RW"),
  kind: "write",
  name: "eval",
  summary: "Runs a Lua script",
  differs:
    "runs on every node at its position in the Raft log. `TIME` returns the timestamp of the " +
    "log entry, node-specific and connection-specific commands are rejected, and " +
    "`request-work-limit` aborts a script. Scripts use the original command names " +
    "regardless of `rename-command`",
  complexity: "Depends on the script",
  since: "2.6.0",
  cost: scriptCost,
  run: (context) => runText(context, false),
  grows: "asScriptsBefore",
  asRead: textAsRead,
};
