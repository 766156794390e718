import { BASE_LEVEL } from "../../feature-level.ts";
import type { ContainerCommand } from "../command.ts";
import { moduleHelp } from "./module-help.ts";
import { moduleList } from "./module-list.ts";
import { moduleLoad } from "./module-load.ts";
import { moduleLoadex } from "./module-loadex.ts";
import { moduleUnload } from "./module-unload.ts";

/** MODULE HELP | LIST | LOAD | LOADEX | UNLOAD */
export const module: ContainerCommand = {
  kind: "container",
  name: "module",
  summary: "A container for commands about modules",
  complexity: "Depends on the subcommand",
  since: "4.0.0",
  group: "server",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  subcommands: [moduleHelp, moduleList, moduleLoad, moduleLoadex, moduleUnload],
};
