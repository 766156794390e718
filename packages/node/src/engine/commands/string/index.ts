import type { CommandSpec } from "../command.ts";
import { append, getrange, setrange, strlen, substr } from "./range-commands.ts";
import { decr, decrby, incr, incrby, incrbyfloat } from "./counter-commands.ts";
import { get, getdel, getex, getset, mget } from "./get-commands.ts";
import { increx } from "./increx.ts";
import { lcs } from "./lcs.ts";
import { mset, msetex, msetnx, psetex, setex, setnx } from "./set-variants.ts";
import { set } from "./set.ts";
import { delex, delifeq, digest } from "./digest-commands.ts";

export const stringCommands: readonly CommandSpec[] = [
  append,
  decr,
  decrby,
  delex,
  delifeq,
  digest,
  get,
  getdel,
  getex,
  getrange,
  getset,
  incr,
  incrby,
  incrbyfloat,
  increx,
  lcs,
  mget,
  mset,
  msetex,
  msetnx,
  psetex,
  set,
  setex,
  setnx,
  setrange,
  strlen,
  substr,
];
