/** The commands on t-digests, which estimate quantiles and ranks without storing the values. */
import { commandsIn } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import * as writeCommands from "./write-commands.ts";
import * as readCommands from "./read-commands.ts";

export const tDigestCommands: readonly CommandSpec[] = commandsIn(writeCommands, readCommands);
