/** The hash commands. */
import type { CommandSpec } from "../command.ts";
import { hdel, hgetdel, hincrby, hincrbyfloat, hmset, hset, hsetnx } from "./field-writes.ts";
import { hexists, hget, hmget, hstrlen } from "./field-reads.ts";
import {
  hexpire,
  hexpireat,
  hexpiretime,
  hpersist,
  hpexpire,
  hpexpireat,
  hpexpiretime,
  hpttl,
  httl,
} from "./expiry-commands.ts";
import { hgetall, hkeys, hlen, hrandfield, hscan, hvals } from "./whole-reads.ts";
import { hgetex } from "./hgetex.ts";
import { hsetex } from "./hsetex.ts";

export const hashCommands: readonly CommandSpec[] = [
  hdel,
  hexists,
  hexpire,
  hexpireat,
  hexpiretime,
  hget,
  hgetall,
  hgetdel,
  hgetex,
  hincrby,
  hincrbyfloat,
  hkeys,
  hlen,
  hmget,
  hmset,
  hpersist,
  hpexpire,
  hpexpireat,
  hpexpiretime,
  hpttl,
  hrandfield,
  hscan,
  hset,
  hsetex,
  hsetnx,
  hstrlen,
  httl,
  hvals,
];
