/** The HyperLogLog family: how many different elements were seen, in a string of at most 12 KiB. */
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
