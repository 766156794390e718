/** The geo commands, which store positions in sorted sets. */
import { commandsIn } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import * as memberCommands from "./member-commands.ts";
import * as searchCommands from "./search-commands.ts";

export const geoCommands: readonly CommandSpec[] = commandsIn(memberCommands, searchCommands);
