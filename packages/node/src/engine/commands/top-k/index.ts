/** The items that were seen most. */
import type { CommandSpec } from "../command.ts";
import {
  topkAdd,
  topkCount,
  topkIncrby,
  topkInfo,
  topkList,
  topkQuery,
  topkReserve,
} from "./commands.ts";

export const topKCommands: readonly CommandSpec[] = [
  topkAdd,
  topkCount,
  topkIncrby,
  topkInfo,
  topkList,
  topkQuery,
  topkReserve,
];
