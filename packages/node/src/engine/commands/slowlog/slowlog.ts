import { BASE_LEVEL } from "../../feature-level.ts";
import type { ContainerCommand } from "../command.ts";
import { slowlogGet } from "./slowlog-get.ts";
import { slowlogHelp } from "./slowlog-help.ts";
import { slowlogLen } from "./slowlog-len.ts";
import { slowlogReset } from "./slowlog-reset.ts";

/** SLOWLOG GET | HELP | LEN | RESET */
export const slowlog: ContainerCommand = {
  kind: "container",
  name: "slowlog",
  summary: "A container for slow log commands",
  complexity: "Depends on the subcommand",
  since: "2.2.12",
  group: "server",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  subcommands: [slowlogGet, slowlogHelp, slowlogLen, slowlogReset],
};
