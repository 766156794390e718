/** The cuckoo filter commands. */
import type { CommandSpec } from "../command.ts";
import {
  cfAdd,
  cfAddnx,
  cfCount,
  cfDel,
  cfExists,
  cfInsert,
  cfInsertnx,
  cfMexists,
} from "./item-commands.ts";
import { cfDebug, cfInfo, cfReserve } from "./filter-commands.ts";
import { cfLoadchunk, cfScandump } from "./chunk-commands.ts";

export const cuckooCommands: readonly CommandSpec[] = [
  cfAdd,
  cfAddnx,
  cfCount,
  cfDebug,
  cfDel,
  cfExists,
  cfInfo,
  cfInsert,
  cfInsertnx,
  cfLoadchunk,
  cfMexists,
  cfReserve,
  cfScandump,
];
