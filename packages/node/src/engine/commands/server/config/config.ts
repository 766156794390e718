import { BASE_LEVEL } from "../../../feature-level.ts";
import type { ContainerCommand } from "../../command.ts";
import { configGet } from "./config-get.ts";
import { configHelp } from "./config-help.ts";
import { configResetstat } from "./config-resetstat.ts";
import { configRewrite } from "./config-rewrite.ts";
import { configSet } from "./config-set.ts";

/** CONFIG */
export const config: ContainerCommand = {
  kind: "container",
  name: "config",
  summary: "A container for commands that read and change settings",
  complexity: "Depends on the subcommand",
  since: "2.0.0",
  group: "server",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  subcommands: [configGet, configHelp, configResetstat, configRewrite, configSet],
};
