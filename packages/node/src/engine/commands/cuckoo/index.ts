/** Cuckoo filters: whether something is there, from which it can also be taken away. */
import type { CommandSpec } from "../command.ts";
import { cfAdd } from "./cf-add.ts";
import { cfAddnx } from "./cf-addnx.ts";
import { cfCount } from "./cf-count.ts";
import { cfDebug } from "./cf-debug.ts";
import { cfDel } from "./cf-del.ts";
import { cfExists } from "./cf-exists.ts";
import { cfInfo } from "./cf-info.ts";
import { cfInsert } from "./cf-insert.ts";
import { cfInsertnx } from "./cf-insertnx.ts";
import { cfLoadchunk } from "./cf-loadchunk.ts";
import { cfMexists } from "./cf-mexists.ts";
import { cfReserve } from "./cf-reserve.ts";
import { cfScandump } from "./cf-scandump.ts";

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
