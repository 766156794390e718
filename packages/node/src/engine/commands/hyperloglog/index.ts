/** The HyperLogLog commands. */
import { commandsIn } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import * as mainCommands from "./commands.ts";
import * as debugCommands from "./debug-commands.ts";

export const hyperLogLogCommands: readonly CommandSpec[] = commandsIn(mainCommands, debugCommands);
