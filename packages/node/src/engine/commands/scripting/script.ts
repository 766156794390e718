import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { ContainerCommand } from "../command.ts";
import { scriptDebug } from "./script-debug.ts";
import { scriptExists } from "./script-exists.ts";
import { scriptFlush } from "./script-flush.ts";
import { scriptHelp } from "./script-help.ts";
import { scriptKill } from "./script-kill.ts";
import { scriptLoad } from "./script-load.ts";
import { scriptShow } from "./script-show.ts";

/** SCRIPT DEBUG | EXISTS | FLUSH | HELP | KILL | LOAD */
export const script: ContainerCommand = {
  kind: "container",
  name: "script",
  summary: "A container for script cache commands",
  complexity: "Depends on the subcommand",
  since: "2.6.0",
  group: "scripting",
  arity: -2,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  needsLevel: APPLICATIONS_LEVEL,
  subcommands: [
    scriptDebug,
    scriptExists,
    scriptFlush,
    scriptHelp,
    scriptKill,
    scriptLoad,
    scriptShow,
  ],
};
