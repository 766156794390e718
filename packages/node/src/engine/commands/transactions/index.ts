/** The transactions family. */
import type { CommandSpec } from "../command.ts";
import { discard, exec, multi, unwatch, watch } from "./commands.ts";

export const transactionCommands: readonly CommandSpec[] = [discard, exec, multi, unwatch, watch];
