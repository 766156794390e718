/** DUMP and RESTORE, which use the serialization format of Redis. */
import type { CommandSpec } from "../command.ts";
import { dump } from "./dump.ts";
import { restore } from "./restore.ts";

export const dumpCommands: readonly CommandSpec[] = [dump, restore];
