import type { WriteCommand } from "../command.ts";
import { callFacts } from "./call-facts.ts";
import { hashAsRead, runHash } from "./run-script.ts";
import { scriptCost } from "../costs.ts";

/** EVALSHA sha1 numkeys [key ...] [arg ...] */
export const evalsha: WriteCommand = {
  ...callFacts("sha1", "RW"),
  kind: "write",
  name: "evalsha",
  summary: "Runs a cached Lua script by its SHA-1 digest",
  complexity: "Depends on the script",
  since: "2.6.0",
  cost: scriptCost,
  run: (context) => runHash(context, false),
  grows: "asScriptsBefore",
  asRead: hashAsRead,
};
