/** The older variants of SET, and those for several keys. */
import { BASE_LEVEL, REDIS_8_LEVEL } from "../../feature-level.ts";
import { INVALID_EXPIRY, type ExpiryForm } from "../arguments/expire-time.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { basicCost, integerAt } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { KEY, keyAt } from "../key-specs.ts";
import { findKey } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { storePairs } from "./pairs.ts";
import { parseSetOptions, readExpiry } from "./set-options.ts";
import { expiryOf, set } from "./set.ts";
import { storeArgument } from "./value.ts";

/** SETNX key value */
export const setnx: WriteCommand = {
  kind: "write",
  name: "setnx",
  summary: "Sets a string unless the key exists",
  complexity: "O(1)",
  since: "1.0.0",
  group: "string",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "OW", "insert")],
  arguments: [KEY, { name: "value", type: "string" }],
  cost: basicCost,
  run: runSetNx,
};

function runSetNx(context: WriteContext): void {
  if (findKey(context, 1) !== 0) {
    context.reply.integer(0);
    return;
  }
  storeArgument(context, { key: 1, value: 2 }, 0);
  context.changed(1, KeyEvent.String, "set");
  context.reply.integer(1);
}

const SETEX_FORM: ExpiryForm = { unit: "seconds", origin: "now" };

/** SETEX key seconds value */
export const setex: WriteCommand = {
  kind: "write",
  name: "setex",
  summary: "Sets a string that expires after a given number of seconds",
  complexity: "O(1)",
  since: "2.0.0",
  group: "string",
  arity: 4,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "string", "slow"],
  keySpecs: [keyAt(1, "OW", "update")],
  arguments: [KEY, { name: "seconds", type: "integer" }, { name: "value", type: "string" }],
  cost: basicCost,
  run: runSetEx,
};

function runSetEx(context: WriteContext): void {
  const expireAtMs = readExpiry(context, { index: 2, form: SETEX_FORM, commandName: "setex" });
  if (expireAtMs === INVALID_EXPIRY) return;
  storeArgument(context, { key: 1, value: 3 }, expireAtMs);
  context.changed(1, KeyEvent.String, "set");
  context.happened(1, KeyEvent.Generic, "expire");
  context.reply.ok();
}

const PSETEX_FORM: ExpiryForm = { unit: "milliseconds", origin: "now" };

/** PSETEX key milliseconds value */
export const psetex: WriteCommand = {
  kind: "write",
  name: "psetex",
  summary: "Sets a string that expires after a given number of milliseconds",
  complexity: "O(1)",
  since: "2.6.0",
  group: "string",
  arity: 4,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "string", "slow"],
  keySpecs: [keyAt(1, "OW", "update")],
  arguments: [KEY, { name: "milliseconds", type: "integer" }, { name: "value", type: "string" }],
  cost: basicCost,
  run: runPSetEx,
};

function runPSetEx(context: WriteContext): void {
  const expireAtMs = readExpiry(context, { index: 2, form: PSETEX_FORM, commandName: "psetex" });
  if (expireAtMs === INVALID_EXPIRY) return;
  storeArgument(context, { key: 1, value: 3 }, expireAtMs);
  context.changed(1, KeyEvent.String, "set");
  context.happened(1, KeyEvent.Generic, "expire");
  context.reply.ok();
}

/** MSET key value [key value ...] */
export const mset: WriteCommand = {
  kind: "write",
  name: "mset",
  summary: "Sets several strings",
  complexity: "O(N) where N is the number of keys given",
  since: "1.0.1",
  group: "string",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "string", "slow"],
  keySpecs: [
    {
      flags: ["OW", "update"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: -1, keyStep: 2, limit: 0 },
    },
  ],
  arguments: [
    {
      name: "key_value",
      type: "block",
      flags: ["multiple"],
      arguments: [KEY, { name: "value", type: "string" }],
    },
  ],
  tips: ["request_policy:multi_shard", "response_policy:all_succeeded"],
  cost: basicCost,
  run: runMset,
};

function runMset(context: WriteContext): void {
  if (context.argv.count % 2 === 0) {
    context.reply.error(wrongArityText(mset));
    return;
  }
  storePairs(context);
  context.reply.ok();
}

/** MSETNX key value [key value ...] */
export const msetnx: WriteCommand = {
  kind: "write",
  name: "msetnx",
  summary: "Sets several strings if none of the keys exists",
  complexity: "O(N) where N is the number of keys given",
  since: "1.0.1",
  group: "string",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "string", "slow"],
  keySpecs: [
    {
      flags: ["OW", "insert"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: -1, keyStep: 2, limit: 0 },
    },
  ],
  arguments: [
    {
      name: "key_value",
      type: "block",
      flags: ["multiple"],
      arguments: [KEY, { name: "value", type: "string" }],
    },
  ],
  tips: ["request_policy:multi_shard", "response_policy:agg_min"],
  cost: basicCost,
  run: runMsetNx,
};

/** All or nothing: one key that is there already keeps the others from being set. */
function runMsetNx(context: WriteContext): void {
  const { argv, reply } = context;
  if (argv.count % 2 === 0) {
    reply.error(wrongArityText(msetnx));
    return;
  }
  for (let index = 1; index < argv.count; index += 2) {
    if (findKey(context, index) !== 0) {
      reply.integer(0);
      return;
    }
  }
  storePairs(context);
  reply.integer(1);
}

/** MSETEX numkeys key value [key value ...] [NX | XX] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL] */
export const msetex: WriteCommand = {
  kind: "write",
  name: "msetex",
  summary: "Sets several strings with one condition and expiration",
  complexity: "O(N) where N is the number of keys given",
  since: "8.4.0",
  group: "string",
  arity: -4,
  needsLevel: REDIS_8_LEVEL,
  flags: ["write", "denyoom", "movablekeys"],
  categories: ["write", "string", "slow"],
  keySpecs: [
    {
      flags: ["OW", "update"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "keynum", keyNumberIndex: 0, firstKey: 1, keyStep: 2 },
    },
  ],
  arguments: [
    { name: "numkeys", type: "integer" },
    ...msetnx.arguments,
    {
      name: "condition",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
      ],
    },
    ...set.arguments.filter(({ name }) => name === "expiration"),
  ],
  tips: ["request_policy:multi_shard", "response_policy:all_succeeded"],
  cost: basicCost,
  run: runMsetex,
};

function runMsetex(context: WriteContext): void {
  const { argv, reply } = context;
  const count = integerAt(argv, 1);
  if (!(count > 0 && count < 2 ** 31)) return reply.error("ERR invalid numkeys value");
  const end = 2 + 2 * count;
  if (end > argv.count) return reply.error("ERR wrong number of key-value pairs");
  const options = parseSetOptions(argv, end, "msetex");
  if (options === null) return reply.error(SYNTAX_ERROR);
  const expireAtMs = expiryOf(context, options, "msetex");
  if (expireAtMs === null) return undefined;
  for (let key = 2; key < end && options.condition !== null; key += 2) {
    if ((findKey(context, key) !== 0) !== (options.condition === "XX")) return reply.integer(0);
  }
  for (let key = 2; key < end; key += 2) {
    storeArgument(context, { key, value: key + 1 }, expireAtMs);
    context.changed(key, KeyEvent.String, "set");
    if (options.expiryForm !== null) context.happened(key, KeyEvent.Generic, "expire");
  }
  return reply.integer(1);
}
