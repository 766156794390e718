import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { ContainerCommand } from "../command.ts";
import { xinfoConsumers } from "./xinfo-consumers.ts";
import { xinfoGroups } from "./xinfo-groups.ts";
import { xinfoHelp } from "./xinfo-help.ts";
import { xinfoStream } from "./xinfo-stream.ts";

/** XINFO CONSUMERS | GROUPS | HELP | STREAM */
export const xinfo: ContainerCommand = {
  kind: "container",
  name: "xinfo",
  summary: "A container for commands that describe streams",
  complexity: "Depends on the subcommand",
  since: "5.0.0",
  group: "stream",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  subcommands: [xinfoConsumers, xinfoGroups, xinfoHelp, xinfoStream],
};
