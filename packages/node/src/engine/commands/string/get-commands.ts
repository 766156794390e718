/** The commands that return whole strings. */
import { ValueType } from "@ferrite/storage";
import { INVALID_EXPIRY } from "../arguments/expire-time.ts";
import { expirationOption, keyAt, keyRange, read, write } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { ReadCommand, WriteCommand } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findKeyToRead } from "../lookup.ts";
import { valueCost } from "./costs.ts";
import { parseSetOptions, readExpiry } from "./set-options.ts";
import { findStringToRead, NOT_A_STRING, replyValue, storeArgument } from "./value.ts";

const FACTS = { group: "string", since: "1.0.0", flags: ["fast"] } as const;

export const get: ReadCommand = read("get", FACTS, {
  summary: "Returns the string value of a key",
  syntax: "key",
  cost: basicCost,
  run(context) {
    const ref = findStringToRead(context, 1);
    if (ref !== NOT_A_STRING) replyValue(context, ref);
  },
});

export const mget: ReadCommand = read("mget", FACTS, {
  summary: "Returns several strings",
  complexity: "O(N) where N is the number of keys given",
  keySpecs: [keyRange(1, -1, "RO", "access")],
  syntax: "key...",
  tips: ["request_policy:multi_shard"],
  cost: basicCost,
  /** Keys of other types count as missing: MGET never fails. */
  run(context) {
    const { argv, keyspace, reply } = context;
    reply.array(argv.count - 1);
    for (let index = 1; index < argv.count; index++) {
      const ref = findKeyToRead(context, index);
      replyValue(context, ref !== 0 && keyspace.type(ref) === ValueType.String ? ref : 0);
    }
  },
});

export const getdel: WriteCommand = write("getdel", FACTS, {
  summary: "Returns a string and deletes its key",
  since: "6.2.0",
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  syntax: "key",
  cost: valueCost,
  run(context) {
    const ref = findStringToRead(context, 1);
    if (ref === NOT_A_STRING) return;
    replyValue(context, ref);
    if (ref === 0) return;
    const { argv, keyspace, nowMs } = context;
    keyspace.remove(argv.buffer, argv.starts[1], argv.ends[1], nowMs);
    context.changed(1, KeyEvent.Generic, "del");
  },
});

export const getex: WriteCommand = write("getex", FACTS, {
  summary: "Returns a string and optionally changes its expiration time",
  since: "6.2.0",
  keySpecs: [
    {
      notes: "Changes the expiry, so it counts as an update",
      ...keyAt(1, "RW", "access", "update"),
    },
  ],
  syntax: `key ${expirationOption("PERSIST")}`,
  cost: valueCost,
  run(context) {
    const { argv, keyspace, nowMs, reply } = context;
    const options = parseSetOptions(argv, 2, "getex");
    if (options === null) return reply.error(SYNTAX_ERROR);
    const ref = findStringToRead(context, 1);
    if (ref === NOT_A_STRING) return;
    if (ref === 0) return reply.nullBulk();
    let expireAtMs = 0;
    if (options.expiryForm !== null) {
      const { expiryIndex: index, expiryForm: form } = options;
      expireAtMs = readExpiry(context, { index, form, commandName: "getex" });
      if (expireAtMs === INVALID_EXPIRY) return;
    }
    replyValue(context, ref);
    if (options.persist) {
      if (keyspace.expireAtMs(ref) === 0) return;
      keyspace.setExpireAt(ref, 0);
      context.changed(1, KeyEvent.Generic, "persist");
    } else if (expireAtMs > nowMs) {
      keyspace.setExpireAt(ref, expireAtMs);
      context.changed(1, KeyEvent.Generic, "expire");
    } else if (options.expiryForm !== null) {
      keyspace.remove(argv.buffer, argv.starts[1], argv.ends[1], nowMs);
      context.changed(1, KeyEvent.Generic, "del");
    }
  },
});

export const getset: WriteCommand = write("getset", FACTS, {
  summary: "Sets a string and returns its previous value",
  flags: ["denyoom", "fast"],
  syntax: "key value",
  deprecatedSince: "6.2.0",
  replacedBy: "`SET` with the `!GET` argument",
  cost: valueCost,
  run(context) {
    const ref = findStringToRead(context, 1);
    if (ref === NOT_A_STRING) return;
    replyValue(context, ref);
    storeArgument(context, { key: 1, value: 2 }, 0);
    context.changed(1, KeyEvent.String, "set");
  },
});
