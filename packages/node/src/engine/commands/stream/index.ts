import { commandsIn } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import * as deleteCommands from "./delete-commands.ts";
import { xadd } from "./xadd.ts";
import * as claimCommands from "./claim-commands.ts";
import { xcfgset } from "./xcfgset.ts";
import { xgroup } from "./xgroup.ts";
import { xinfo } from "./xinfo.ts";
import * as rangeCommands from "./range-commands.ts";
import { xnack } from "./xnack.ts";
import { xpending } from "./xpending.ts";
import { xread } from "./xread.ts";
import { xreadgroup } from "./xreadgroup.ts";
import { xsetid } from "./xsetid.ts";

export const streamCommands: readonly CommandSpec[] = [
  ...commandsIn(deleteCommands, claimCommands, rangeCommands),
  xadd,
  xcfgset,
  xgroup,
  xinfo,
  xnack,
  xpending,
  xread,
  xreadgroup,
  xsetid,
];
