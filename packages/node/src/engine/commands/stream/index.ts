import type { CommandSpec } from "../command.ts";
import { xack, xackdel, xdel, xdelex, xtrim } from "./delete-commands.ts";
import { xadd } from "./xadd.ts";
import { xautoclaim } from "./xautoclaim.ts";
import { xcfgset } from "./xcfgset.ts";
import { xclaim } from "./xclaim.ts";
import { xgroup } from "./xgroup.ts";
import { xinfo } from "./xinfo.ts";
import { xlen, xrange, xrevrange } from "./range-commands.ts";
import { xnack } from "./xnack.ts";
import { xpending } from "./xpending.ts";
import { xread } from "./xread.ts";
import { xreadgroup } from "./xreadgroup.ts";
import { xsetid } from "./xsetid.ts";

export const streamCommands: readonly CommandSpec[] = [
  xack,
  xackdel,
  xadd,
  xautoclaim,
  xcfgset,
  xclaim,
  xdel,
  xdelex,
  xgroup,
  xinfo,
  xlen,
  xnack,
  xpending,
  xrange,
  xread,
  xreadgroup,
  xrevrange,
  xsetid,
  xtrim,
];
