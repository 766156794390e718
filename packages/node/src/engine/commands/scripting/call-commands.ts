/** The commands that run a script or a function. */
import type { WriteCommand } from "../command.ts";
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
import { write, countedKeys, type SharedFacts } from "../builders.ts";
import { scriptCost } from "../costs.ts";

/** `argument` is the name of the first argument. The read-only forms have other key flags and the `readonly` flag. */
function callFacts(
  argument: "script" | "sha1" | "function",
  access: "RW" | "RO",
): Omit<SharedFacts, "summary" | "since"> & Pick<WriteCommand, "cost"> {
  const reads = access === "RO";
  return {
    group: "scripting",
    complexity: `Depends on the ${argument === "function" ? "function" : "script"}`,
    cost: scriptCost,
    ...(reads ? {} : { grows: "asScriptsBefore" }),
    flags: [
      ...(reads ? (["readonly"] as const) : []),
      "noscript",
      "stale",
      "skip_monitor",
      "no_mandatory_keys",
      "movablekeys",
    ],
    keySpecs: [
      {
        ...countedKeys(2),
        flags: reads ? ["RO", "access"] : ["RW", "access", "update"],
        ...(argument === "sha1" ? {} : { notes: "Nobody knows what it does to its keys." }),
      },
    ],
    syntax: `${argument} numkeys:integer [key...] [arg...]`,
  };
}

export const evalCommand: WriteCommand = write("eval", callFacts("script", "RW"), {
  summary: "Runs a Lua script",
  differs:
    "runs on every node at its position in the Raft log. `TIME` rises strictly " +
    "along the log, node-specific and connection-specific commands are rejected, and " +
    "`request-work-limit` aborts a script",
  since: "2.6.0",
  run: (context) => runText(context, false),
  asRead: textAsRead,
});

export const evalRo: WriteCommand = write("eval_ro", callFacts("script", "RO"), {
  summary: "Runs a read-only Lua script",
  since: "7.0.0",
  run: (context) => runText(context, true),
  asRead: textOnlyRead,
});

export const evalsha: WriteCommand = write("evalsha", callFacts("sha1", "RW"), {
  summary: "Runs a cached Lua script by its SHA-1 digest",
  since: "2.6.0",
  run: (context) => runHash(context, false),
  asRead: hashAsRead,
});

export const evalshaRo: WriteCommand = write("evalsha_ro", callFacts("sha1", "RO"), {
  summary: "Runs a cached read-only Lua script by its SHA-1 digest",
  since: "7.0.0",
  run: (context) => runHash(context, true),
  asRead: hashOnlyRead,
});

export const fcall: WriteCommand = write("fcall", callFacts("function", "RW"), {
  summary: "Calls a function of a library",
  differs:
    "as for `EVAL`; a call that changes a variable or table of its library fails and is undone",
  since: "7.0.0",
  run: (context) => runFunction(context, false),
  asRead: functionAsRead,
});

export const fcallRo: WriteCommand = write("fcall_ro", callFacts("function", "RO"), {
  summary: "Calls a read-only function",
  since: "7.0.0",
  run: (context) => runFunction(context, true),
  asRead: functionOnlyRead,
});
