/** Bloom filters: whether something was seen before, with a known share of errors. */
import type { CommandSpec } from "../command.ts";
import { bfAdd } from "./bf-add.ts";
import { bfCard } from "./bf-card.ts";
import { bfDebug } from "./bf-debug.ts";
import { bfExists } from "./bf-exists.ts";
import { bfInfo } from "./bf-info.ts";
import { bfInsert } from "./bf-insert.ts";
import { bfLoadchunk } from "./bf-loadchunk.ts";
import { bfMadd } from "./bf-madd.ts";
import { bfMexists } from "./bf-mexists.ts";
import { bfReserve } from "./bf-reserve.ts";
import { bfScandump } from "./bf-scandump.ts";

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
