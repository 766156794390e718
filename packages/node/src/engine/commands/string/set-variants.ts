/** The older variants of SET, and those for several keys. */
import { LEVEL_0_2 } from "../../feature-level.ts";
import { INVALID_EXPIRY, type ExpiryForm } from "../arguments/expire-time.ts";
import { arg, block, KEY, keyAt, multiple, oneOf, optional, word, write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { basicCost, integerAt } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { parseSetOptions, readExpiry } from "./set-options.ts";
import { expiryOf } from "./set.ts";
import { storeArgument } from "./value.ts";

/** SETNX key value */
export const setnx: WriteCommand = write("setnx", "string", {
  summary: "Sets a string unless the key exists",
  complexity: "O(1)",
  since: "1.0.0",
  arity: 3,
  docFlags: ["deprecated"],
  deprecatedSince: "2.6.12",
  replacedBy: "`SET` with the `NX` argument",
  flags: ["write", "denyoom", "fast"],
  keySpecs: [keyAt(1, "OW", "insert")],
  arguments: [KEY, arg("value", "string")],
  cost: basicCost,
  run(context) {
    if (findKey(context, 1) !== 0) {
      context.reply.integer(0);
      return;
    }
    storeArgument(context, { key: 1, value: 2 }, 0);
    context.changed(1, KeyEvent.String, "set");
    context.reply.integer(1);
  },
});

const SETEX_FORM: ExpiryForm = { unit: "seconds", origin: "now" };

/** SETEX key seconds value */
export const setex: WriteCommand = write("setex", "string", {
  summary: "Sets a string that expires after a given number of seconds",
  complexity: "O(1)",
  since: "2.0.0",
  arity: 4,
  docFlags: ["deprecated"],
  deprecatedSince: "2.6.12",
  replacedBy: "`SET` with the `EX` argument",
  flags: ["write", "denyoom"],
  keySpecs: [keyAt(1, "OW", "update")],
  arguments: [KEY, arg("seconds", "integer"), arg("value", "string")],
  cost: basicCost,
  run(context) {
    const expireAtMs = readExpiry(context, { index: 2, form: SETEX_FORM, commandName: "setex" });
    if (expireAtMs === INVALID_EXPIRY) return;
    storeArgument(context, { key: 1, value: 3 }, expireAtMs);
    context.changed(1, KeyEvent.String, "set");
    context.happened(1, KeyEvent.Generic, "expire");
    context.reply.ok();
  },
});

const PSETEX_FORM: ExpiryForm = { unit: "milliseconds", origin: "now" };

/** PSETEX key milliseconds value */
export const psetex: WriteCommand = write("psetex", "string", {
  summary: "Sets a string that expires after a given number of milliseconds",
  complexity: "O(1)",
  since: "2.6.0",
  arity: 4,
  docFlags: ["deprecated"],
  deprecatedSince: "2.6.12",
  replacedBy: "`SET` with the `PX` argument",
  flags: ["write", "denyoom"],
  keySpecs: [keyAt(1, "OW", "update")],
  arguments: [KEY, arg("milliseconds", "integer"), arg("value", "string")],
  cost: basicCost,
  run(context) {
    const expireAtMs = readExpiry(context, { index: 2, form: PSETEX_FORM, commandName: "psetex" });
    if (expireAtMs === INVALID_EXPIRY) return;
    storeArgument(context, { key: 1, value: 3 }, expireAtMs);
    context.changed(1, KeyEvent.String, "set");
    context.happened(1, KeyEvent.Generic, "expire");
    context.reply.ok();
  },
});

/** MSET key value [key value ...] */
export const mset: WriteCommand = write("mset", "string", {
  summary: "Sets several strings",
  complexity: "O(N) where N is the number of keys given",
  since: "1.0.1",
  arity: -3,
  flags: ["write", "denyoom"],
  keySpecs: [
    {
      flags: ["OW", "update"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: -1, keyStep: 2, limit: 0 },
    },
  ],
  arguments: [multiple(block("data", KEY, arg("value", "string")))],
  tips: ["request_policy:multi_shard", "response_policy:all_succeeded"],
  cost: basicCost,
  run(context) {
    if (context.argv.count % 2 === 0) {
      context.reply.error(wrongArityText(mset));
      return;
    }
    storePairs(context);
    context.reply.ok();
  },
});

/** MSETNX key value [key value ...] */
export const msetnx: WriteCommand = write("msetnx", "string", {
  summary: "Sets several strings if none of the keys exists",
  complexity: "O(N) where N is the number of keys given",
  since: "1.0.1",
  arity: -3,
  flags: ["write", "denyoom"],
  keySpecs: [
    {
      flags: ["OW", "insert"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: -1, keyStep: 2, limit: 0 },
    },
  ],
  arguments: [multiple(block("data", KEY, arg("value", "string")))],
  cost: basicCost,
  /** Sets no key if any of them exists. */
  run(context) {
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
  },
});

/** MSETEX numkeys key value [key value ...] [NX | XX] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL] */
export const msetex: WriteCommand = write("msetex", "string", {
  summary: "Sets several strings with one condition and expiration",
  complexity: "O(N) where N is the number of keys given",
  since: "8.4.0",
  arity: -4,
  needsLevel: LEVEL_0_2,
  flags: ["write", "denyoom", "movablekeys"],
  keySpecs: [
    {
      flags: ["OW", "update"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "keynum", keyNumberIndex: 0, firstKey: 1, keyStep: 2 },
    },
  ],
  arguments: [
    arg("numkeys", "integer"),
    ...msetnx.arguments,
    optional(oneOf("condition", word("NX"), word("XX"))),
    optional(
      oneOf(
        "expiration",
        arg("seconds", "integer", "EX"),
        arg("milliseconds", "integer", "PX"),
        arg("unix-time-seconds", "unix-time", "EXAT"),
        arg("unix-time-milliseconds", "unix-time", "PXAT"),
        word("KEEPTTL"),
      ),
    ),
  ],
  tips: ["request_policy:multi_shard", "response_policy:all_succeeded"],
  cost: basicCost,
  run(context) {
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
  },
});

/** Stores the key-value pairs from argument 1 on, without expiry. */
function storePairs(context: WriteContext): void {
  const { argv, keyspace, nowMs } = context;
  const { starts, ends } = argv;
  for (let key = 1; key + 1 < argv.count; key += 2) {
    keyspace.setStringFast(
      argv.buffer,
      starts[key],
      ends[key],
      starts[key + 1],
      ends[key + 1],
      0,
      nowMs,
    );
    context.changed(key, KeyEvent.String, "set");
  }
}
