/** The HyperLogLog commands. */
import type { CommandSpec } from "../command.ts";
import { pfadd, pfcount, pfmerge } from "./commands.ts";
import { pfdebug } from "./pfdebug.ts";
import { pfselftest } from "./pfselftest.ts";

export const hyperLogLogCommands: readonly CommandSpec[] = [
  pfadd,
  pfcount,
  pfdebug,
  pfmerge,
  pfselftest,
];
