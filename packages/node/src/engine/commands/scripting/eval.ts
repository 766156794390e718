import type { WriteCommand } from "../command.ts";
import { callFacts } from "./call-facts.ts";
import { textAsRead, runText } from "./run-script.ts";

/** EVAL script numkeys [key ...] [arg ...] */
export const evalCommand: WriteCommand = {
  ...callFacts("script", "RW"),
  kind: "write",
  name: "eval",
  summary: "Runs a Lua script",
  differs:
    "runs at its place in the log, on every node: `TIME` is that of the entry, commands that tell of one node or connection are refused, and `lua-step-limit` bounds it instead of a clock. Commands have their own names, whatever `rename-command` says",
  complexity: "Depends on the script",
  since: "2.6.0",
  run: (context) => runText(context, false),
  grows: "asScriptsBefore",
  asRead: textAsRead,
};
