import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { ContainerCommand } from "../command.ts";
import { functionDelete } from "./function-delete.ts";
import { functionDump } from "./function-dump.ts";
import { functionFlush } from "./function-flush.ts";
import { functionHelp } from "./function-help.ts";
import { functionKill } from "./function-kill.ts";
import { functionList } from "./function-list.ts";
import { functionLoad } from "./function-load.ts";
import { functionRestore } from "./function-restore.ts";
import { functionStats } from "./function-stats.ts";

/** FUNCTION DELETE | DUMP | FLUSH | HELP | KILL | LIST | LOAD | RESTORE | STATS */
export const functionCommand: ContainerCommand = {
  kind: "container",
  name: "function",
  summary: "A container for commands about libraries of functions",
  complexity: "Depends on the subcommand",
  since: "7.0.0",
  group: "scripting",
  arity: -2,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  needsLevel: APPLICATIONS_LEVEL,
  subcommands: [
    functionDelete,
    functionDump,
    functionFlush,
    functionHelp,
    functionKill,
    functionList,
    functionLoad,
    functionRestore,
    functionStats,
  ],
};
