/** The list commands. */
import { commandsIn } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import * as moveCommands from "./move-commands.ts";
import * as popCommands from "./pop-commands.ts";
import * as readCommands from "./read-commands.ts";
import * as editCommands from "./edit-commands.ts";
import * as pushCommands from "./push-commands.ts";

export const listCommands: readonly CommandSpec[] = commandsIn(
  moveCommands,
  popCommands,
  readCommands,
  editCommands,
  pushCommands,
);
