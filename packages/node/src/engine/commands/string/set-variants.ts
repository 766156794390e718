/** The older variants of SET, and those for several keys. */
import { LEVEL_0_2 } from "../../feature-level.ts";
import { INVALID_EXPIRY, type ExpiryForm } from "../arguments/expire-time.ts";
import { expirationOption, keyAt, write } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { WriteCommand, WriteContext, KeySpec } from "../command.ts";
import { integerAt } from "../arguments/integer.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { parseSetOptions, readExpiry } from "./set-options.ts";
import { expiryOf } from "./set.ts";
import { storeArgument } from "./value.ts";

const EVERY_OTHER: KeySpec["findKeys"] = { kind: "range", lastKey: -1, keyStep: 2, limit: 0 };

export const setnx: WriteCommand = write("setnx", "string", {
  summary: "Sets a string unless the key exists",
  since: "1.0.0",
  deprecatedSince: "2.6.12",
  replacedBy: "`SET` with the `NX` argument",
  flags: ["denyoom", "fast"],
  keySpecs: [keyAt(1, "OW", "insert")],
  syntax: "key value",
  cost: basicCost,
  run(context) {
    if (findKey(context, 1) !== 0) return context.reply.integer(0);
    storeArgument(context, { key: 1, value: 2 }, 0);
    context.changed(1, KeyEvent.String, "set");
    context.reply.integer(1);
  },
});

export const setex: WriteCommand = write("setex", "string", {
  summary: "Sets a string that expires after a given number of seconds",
  since: "2.0.0",
  deprecatedSince: "2.6.12",
  replacedBy: "`SET` with the `EX` argument",
  flags: ["denyoom"],
  keySpecs: [keyAt(1, "OW", "update")],
  syntax: "key seconds:integer value",
  cost: basicCost,
  run: setExpiring("setex", { unit: "seconds", origin: "now" }),
});

export const psetex: WriteCommand = write("psetex", "string", {
  summary: "Sets a string that expires after a given number of milliseconds",
  since: "2.6.0",
  deprecatedSince: "2.6.12",
  replacedBy: "`SET` with the `PX` argument",
  flags: ["denyoom"],
  keySpecs: [keyAt(1, "OW", "update")],
  syntax: "key milliseconds:integer value",
  cost: basicCost,
  run: setExpiring("psetex", { unit: "milliseconds", origin: "now" }),
});

export const mset: WriteCommand = write("mset", "string", {
  summary: "Sets several strings",
  complexity: "O(N) where N is the number of keys given",
  since: "1.0.1",
  flags: ["denyoom"],
  keySpecs: [{ ...keyAt(1, "OW", "update"), findKeys: EVERY_OTHER }],
  syntax: "<data: key value>...",
  tips: ["request_policy:multi_shard", "response_policy:all_succeeded"],
  cost: basicCost,
  run(context) {
    if (context.argv.count % 2 === 0) return context.reply.error(wrongArityText(mset));
    storePairs(context);
    context.reply.ok();
  },
});

export const msetnx: WriteCommand = write("msetnx", "string", {
  summary: "Sets several strings if none of the keys exists",
  complexity: "O(N) where N is the number of keys given",
  since: "1.0.1",
  flags: ["denyoom"],
  keySpecs: [{ ...keyAt(1, "OW", "insert"), findKeys: EVERY_OTHER }],
  syntax: "<data: key value>...",
  cost: basicCost,
  /** Sets no key if any of them exists. */
  run(context) {
    const { argv, reply } = context;
    if (argv.count % 2 === 0) return reply.error(wrongArityText(msetnx));
    for (let index = 1; index < argv.count; index += 2) {
      if (findKey(context, index) !== 0) return reply.integer(0);
    }
    storePairs(context);
    reply.integer(1);
  },
});

export const msetex: WriteCommand = write("msetex", "string", {
  summary: "Sets several strings with one condition and expiration",
  complexity: "O(N) where N is the number of keys given",
  since: "8.4.0",
  needsLevel: LEVEL_0_2,
  flags: ["denyoom", "movablekeys"],
  keySpecs: [
    {
      flags: ["OW", "update"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "keynum", keyNumberIndex: 0, firstKey: 1, keyStep: 2 },
    },
  ],
  syntax: `numkeys:integer <data: key value>... [condition: NX | XX] ${expirationOption("KEEPTTL")}`,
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

function setExpiring(commandName: string, form: ExpiryForm): WriteCommand["run"] {
  return (context) => {
    const expireAtMs = readExpiry(context, { index: 2, form, commandName });
    if (expireAtMs === INVALID_EXPIRY) return;
    storeArgument(context, { key: 1, value: 3 }, expireAtMs);
    context.changed(1, KeyEvent.String, "set");
    context.happened(1, KeyEvent.Generic, "expire");
    context.reply.ok();
  };
}
