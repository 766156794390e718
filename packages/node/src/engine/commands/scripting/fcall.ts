import type { WriteCommand } from "../command.ts";
import { callFacts } from "./call-facts.ts";
import { functionAsRead, runFunction } from "./run-script.ts";
import { scriptCost } from "../costs.ts";

/** FCALL function numkeys [key ...] [arg ...] */
export const fcall: WriteCommand = {
  ...callFacts("function", "RW"),
  kind: "write",
  name: "fcall",
  summary: "Calls a function of a library",
  differs: "as for `EVAL`; changes to variables outside the function last for only one call",
  complexity: "Depends on the function",
  since: "7.0.0",
  cost: scriptCost,
  run: (context) => runFunction(context, false),
  grows: "asScriptsBefore",
  asRead: functionAsRead,
};
