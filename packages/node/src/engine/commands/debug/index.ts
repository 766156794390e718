/** The debug family. */
import type { CommandSpec } from "../command.ts";
import { debug } from "./debug.ts";

export const debugCommands: readonly CommandSpec[] = [debug];
