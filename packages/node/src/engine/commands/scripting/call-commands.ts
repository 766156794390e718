/** The commands that run a script or a function. */
import type { WriteCommand } from "../command.ts";
import { scriptCost } from "../costs.ts";
import { callFacts } from "./call-facts.ts";
import {
  functionAsRead,
  functionOnlyRead,
  hashAsRead,
  hashOnlyRead,
  runFunction,
  runHash,
  runText,
  textAsRead,
  textOnlyRead,
} from "./run-script.ts";

/** EVAL script numkeys [key ...] [arg ...] */
export const evalCommand: WriteCommand = {
  ...callFacts("script", "RW"),
  kind: "write",
  name: "eval",
  summary: "Runs a Lua script",
  differs:
    "runs on every node at its position in the Raft log. `TIME` returns the timestamp of the " +
    "log entry, node-specific and connection-specific commands are rejected, and " +
    "`request-work-limit` aborts a script",
  complexity: "Depends on the script",
  since: "2.6.0",
  cost: scriptCost,
  run: (context) => runText(context, false),
  grows: "asScriptsBefore",
  asRead: textAsRead,
};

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

/** FCALL function numkeys [key ...] [arg ...] */
export const fcall: WriteCommand = {
  ...callFacts("function", "RW"),
  kind: "write",
  name: "fcall",
  summary: "Calls a function of a library",
  differs:
    "as for `EVAL`; a call that changes a variable or table of its library fails and is undone",
  complexity: "Depends on the function",
  since: "7.0.0",
  cost: scriptCost,
  run: (context) => runFunction(context, false),
  grows: "asScriptsBefore",
  asRead: functionAsRead,
};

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
