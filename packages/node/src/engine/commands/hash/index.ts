/** The hash commands. */
import type { CommandSpec } from "../command.ts";
import { hdel, hgetdel, hincrby, hincrbyfloat, hmset, hset, hsetnx } from "./field-writes.ts";
import { hexists, hget, hmget, hstrlen } from "./field-reads.ts";
import { fieldExpiryCommands } from "./expiry-commands.ts";
import { hgetall, hkeys, hlen, hrandfield, hscan, hvals } from "./whole-reads.ts";
import { hgetex } from "./hgetex.ts";
import { hsetex } from "./hsetex.ts";

export const hashCommands: readonly CommandSpec[] = [
  ...fieldExpiryCommands,
  hdel,
  hexists,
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
  hrandfield,
  hscan,
  hset,
  hsetex,
  hsetnx,
  hstrlen,
  hvals,
];
