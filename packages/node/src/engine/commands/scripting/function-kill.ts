import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** FUNCTION KILL: none is ever found running, as nothing else runs meanwhile. */
export const functionKill: EdgeCommand = {
  kind: "edge",
  name: "function|kill",
  summary: "Terminates the running function",
  differs: "never finds anything to terminate; `request-work-limit` aborts code that runs too long",
  complexity: "O(1)",
  since: "7.0.0",
  group: "scripting",
  arity: 2,
  flags: ["noscript", "allow_busy"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [],
  tips: ["request_policy:all_shards", "response_policy:one_succeeded"],
  needsLevel: APPLICATIONS_LEVEL,
  run: ({ reply }) => reply.error("NOTBUSY No scripts in execution right now."),
};
