import type { CommandSpec } from "../command.ts";
import { sadd, smove, spop, srem } from "./write-commands.ts";
import { scard, sismember, smembers, smismember, srandmember, sscan } from "./read-commands.ts";
import {
  sdiff,
  sdiffstore,
  sinter,
  sintercard,
  sinterstore,
  sunion,
  sunionstore,
} from "./combine-commands.ts";

export const setCommands: readonly CommandSpec[] = [
  sadd,
  scard,
  sdiff,
  sdiffstore,
  sinter,
  sintercard,
  sinterstore,
  sismember,
  smembers,
  smismember,
  smove,
  spop,
  srandmember,
  srem,
  sscan,
  sunion,
  sunionstore,
];
