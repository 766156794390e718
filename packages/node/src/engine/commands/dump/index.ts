/** Values as bytes, in the form that Redis reads and writes. */
import type { CommandSpec } from "../command.ts";
import { dump } from "./dump.ts";
import { restore } from "./restore.ts";

export const dumpCommands: readonly CommandSpec[] = [dump, restore];
