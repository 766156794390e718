/** The generic commands, which work on keys of any type. */
import { commandsIn } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import * as moveCommands from "./move-commands.ts";
import * as keyCommands from "./key-commands.ts";
import * as expiryCommands from "./expiry-commands.ts";
import * as scanCommands from "./scan-commands.ts";
import { object } from "./object.ts";
import * as sortCommands from "./sort.ts";

export const genericCommands: readonly CommandSpec[] = [
  ...commandsIn(moveCommands, keyCommands, expiryCommands, scanCommands, sortCommands),
  object,
];
