/** The module family. */
import type { CommandSpec } from "../command.ts";
import { module } from "./module.ts";

export const moduleCommands: readonly CommandSpec[] = [module];
