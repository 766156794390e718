/** The hash commands. */
import { commandsIn } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import * as fieldWrites from "./field-writes.ts";
import * as readCommands from "./read-commands.ts";
import { fieldExpiryCommands } from "./expiry-commands.ts";
import * as combinedCommands from "./combined-commands.ts";

export const hashCommands: readonly CommandSpec[] = [
  ...commandsIn(fieldWrites, readCommands, combinedCommands),
  ...fieldExpiryCommands,
];
