import type { WriteCommand } from "../command.ts";
import { callFacts } from "./call-facts.ts";
import { hashOnlyRead, runHash } from "./run-script.ts";
import { scriptCost } from "../costs.ts";

/** EVALSHA_RO sha1 numkeys [key ...] [arg ...] */
export const evalshaRo: WriteCommand = {
  ...callFacts("sha1", "RO"),
  kind: "write",
  name: "evalsha_ro",
  summary: "Runs a cached read-only Lua script by its SHA-1 digest",
  complexity: "Depends on the script",
  since: "7.0.0",
  cost: scriptCost,
  run: (context) => runHash(context, true),
  asRead: hashOnlyRead,
};
