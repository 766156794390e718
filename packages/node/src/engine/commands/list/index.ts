/** The list commands. */
import type { CommandSpec } from "../command.ts";
import { blmove, brpoplpush, lmove, rpoplpush } from "./move-commands.ts";
import { blmpop, blpop, brpop, lmpop, lpop, rpop } from "./pop-commands.ts";
import { lindex, llen, lpos, lrange } from "./read-commands.ts";
import { linsert, lrem, lset, ltrim } from "./edit-commands.ts";
import { lpush, lpushx, rpush, rpushx } from "./push-commands.ts";

export const listCommands: readonly CommandSpec[] = [
  blmove,
  blmpop,
  blpop,
  brpop,
  brpoplpush,
  lindex,
  linsert,
  llen,
  lmove,
  lmpop,
  lpop,
  lpos,
  lpush,
  lpushx,
  lrange,
  lrem,
  lset,
  ltrim,
  rpop,
  rpoplpush,
  rpush,
  rpushx,
];
