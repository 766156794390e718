/** The generic commands, which work on keys of any type. */
import type { CommandSpec } from "../command.ts";
import { copy, move, rename, renamenx } from "./move-commands.ts";
import { del, exists, touch, type, unlink } from "./key-commands.ts";
import {
  expire,
  expireat,
  expiretime,
  persist,
  pexpire,
  pexpireat,
  pexpiretime,
  pttl,
  ttl,
} from "./expiry-commands.ts";
import { keys, randomkey, scan } from "./scan-commands.ts";
import { object } from "./object.ts";
import { sort, sortRo } from "./sort.ts";

export const genericCommands: readonly CommandSpec[] = [
  copy,
  del,
  exists,
  expire,
  expireat,
  expiretime,
  keys,
  move,
  object,
  persist,
  pexpire,
  pexpireat,
  pexpiretime,
  pttl,
  randomkey,
  rename,
  renamenx,
  scan,
  sort,
  sortRo,
  touch,
  ttl,
  type,
  unlink,
];
