/** The slowlog family. */
import type { CommandSpec } from "../command.ts";
import { slowlog } from "./slowlog.ts";

export const slowlogCommands: readonly CommandSpec[] = [slowlog];
