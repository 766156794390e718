/** The cuckoo filter commands. */
import { commandsIn } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import * as itemCommands from "./item-commands.ts";
import * as filterCommands from "./filter-commands.ts";
import * as chunkCommands from "./chunk-commands.ts";

export const cuckooCommands: readonly CommandSpec[] = commandsIn(
  itemCommands,
  filterCommands,
  chunkCommands,
);
