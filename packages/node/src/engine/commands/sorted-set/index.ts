import { commandsIn } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import * as popCommands from "./pop-commands.ts";
import * as writeCommands from "./write-commands.ts";
import * as readCommands from "./read-commands.ts";
import * as rangeCommands from "./range/commands.ts";
import * as combineCommands from "./combine/commands.ts";

export const sortedSetCommands: readonly CommandSpec[] = commandsIn(
  popCommands,
  writeCommands,
  readCommands,
  rangeCommands,
  combineCommands,
);
