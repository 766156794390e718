import type { CommandSpec } from "../../engine/commands/command.ts";
import { ftAggregate } from "./ft-aggregate.ts";
import { aliasCommands } from "./alias-commands.ts";
import { ftAlter, ftCreate, ftDropindex } from "./definition-commands.ts";
import { ftHybrid } from "./ft-hybrid.ts";
import { ftInfo, ftList } from "./ft-info.ts";
import { ftSearch } from "./ft-search.ts";

export const searchCommands: readonly CommandSpec[] = [
  ...aliasCommands,
  ftAlter,
  ftCreate,
  ftDropindex,
  ftInfo,
  ftList,
  ftSearch,
  ftAggregate,
  ftHybrid,
];
