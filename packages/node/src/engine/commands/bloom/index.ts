/** The Bloom filter commands. */
import type { CommandSpec } from "../command.ts";
import { bfAdd, bfExists, bfInsert, bfMadd, bfMexists } from "./item-commands.ts";
import { bfCard, bfDebug, bfInfo, bfReserve } from "./filter-commands.ts";
import { bfLoadchunk, bfScandump } from "./chunk-commands.ts";

export const bloomCommands: readonly CommandSpec[] = [
  bfAdd,
  bfCard,
  bfDebug,
  bfExists,
  bfInfo,
  bfInsert,
  bfLoadchunk,
  bfMadd,
  bfMexists,
  bfReserve,
  bfScandump,
];
