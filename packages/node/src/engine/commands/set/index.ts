import { commandsIn } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import * as writeCommands from "./write-commands.ts";
import * as readCommands from "./read-commands.ts";
import * as combineCommands from "./combine-commands.ts";

export const setCommands: readonly CommandSpec[] = commandsIn(
  writeCommands,
  readCommands,
  combineCommands,
);
