import type { WriteCommand } from "../command.ts";
import { callFacts } from "./call-facts.ts";
import { functionOnlyRead, runFunction } from "./run-script.ts";
import { scriptCost } from "../costs.ts";

/** FCALL_RO function numkeys [key ...] [arg ...] */
export const fcallRo: WriteCommand = {
  ...callFacts("function", "RO"),
  kind: "write",
  name: "fcall_ro",
  summary: "Calls a read-only function",
  complexity: "Depends on the function",
  since: "7.0.0",
  cost: scriptCost,
  run: (context) => runFunction(context, true),
  asRead: functionOnlyRead,
};
