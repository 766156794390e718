import type { WriteCommand } from "../command.ts";
import { callFacts } from "./call-facts.ts";
import { textOnlyRead, runText } from "./run-script.ts";
import { scriptCost } from "../costs.ts";

/** EVAL_RO script numkeys [key ...] [arg ...] */
export const evalRo: WriteCommand = {
  ...callFacts("script", "RO"),
  kind: "write",
  name: "eval_ro",
  summary: "Runs a read-only Lua script",
  complexity: "Depends on the script",
  since: "7.0.0",
  cost: scriptCost,
  run: (context) => runText(context, true),
  asRead: textOnlyRead,
};
