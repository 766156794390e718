/** The commands that return whole strings. */
import { ValueType } from "@ferrite/storage";
import { BASE_LEVEL } from "../../feature-level.ts";
import { INVALID_EXPIRY } from "../arguments/expire-time.ts";
import type { KeyContext, ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { basicCost } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { KEY, keyAt, keyRange } from "../key-specs.ts";
import { findKeyToRead } from "../lookup.ts";
import { valueCost } from "./costs.ts";
import { parseSetOptions, readExpiry } from "./set-options.ts";
import { findStringToRead, NOT_A_STRING, replyValue, storeArgument } from "./value.ts";

/** GET key */
export const get: ReadCommand = {
  kind: "read",
  name: "get",
  summary: "Returns the string value of a key",
  complexity: "O(1)",
  since: "1.0.0",
  group: "string",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "string", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  cost: basicCost,
  run: runGet,
};

function runGet(context: KeyContext): void {
  const ref = findStringToRead(context, 1);
  if (ref !== NOT_A_STRING) replyValue(context, ref);
}

/** MGET key [key ...] */
export const mget: ReadCommand = {
  kind: "read",
  name: "mget",
  summary: "Returns several strings",
  complexity: "O(N) where N is the number of keys given",
  since: "1.0.0",
  group: "string",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "string", "fast"],
  keySpecs: [keyRange(1, -1, "RO", "access")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] }],
  tips: ["request_policy:multi_shard"],
  cost: basicCost,
  run: runMget,
};

/** Keys of other types count as missing: MGET never fails. */
function runMget(context: KeyContext): void {
  const { argv, keyspace, reply } = context;
  reply.array(argv.count - 1);
  for (let index = 1; index < argv.count; index++) {
    const ref = findKeyToRead(context, index);
    replyValue(context, ref !== 0 && keyspace.type(ref) === ValueType.String ? ref : 0);
  }
}

/** GETDEL key */
export const getdel: WriteCommand = {
  kind: "write",
  name: "getdel",
  summary: "Returns a string and deletes its key",
  complexity: "O(1)",
  since: "6.2.0",
  group: "string",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  arguments: [KEY],
  cost: valueCost,
  run: runGetDel,
};

function runGetDel(context: WriteContext): void {
  const ref = findStringToRead(context, 1);
  if (ref === NOT_A_STRING) return;
  replyValue(context, ref);
  if (ref === 0) return;
  const { argv, keyspace, nowMs } = context;
  keyspace.remove(argv.buffer, argv.starts[1], argv.ends[1], nowMs);
  context.changed(1, KeyEvent.Generic, "del");
}

/** GETEX key [EX s | PX ms | EXAT s | PXAT ms | PERSIST] */
export const getex: WriteCommand = {
  kind: "write",
  name: "getex",
  summary: "Returns a string and optionally changes its expiration time",
  complexity: "O(1)",
  since: "6.2.0",
  group: "string",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [
    {
      notes: "Changes the expiry, so it counts as an update",
      ...keyAt(1, "RW", "access", "update"),
    },
  ],
  arguments: [
    KEY,
    {
      name: "expiration",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "seconds", type: "integer", token: "EX" },
        { name: "milliseconds", type: "integer", token: "PX" },
        { name: "unix-time-seconds", type: "unix-time", token: "EXAT" },
        { name: "unix-time-milliseconds", type: "unix-time", token: "PXAT" },
        { name: "persist", type: "pure-token", token: "PERSIST" },
      ],
    },
  ],
  cost: valueCost,
  run: runGetEx,
};

function runGetEx(context: WriteContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const options = parseSetOptions(argv, 2, "getex");
  if (options === null) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  const ref = findStringToRead(context, 1);
  if (ref === NOT_A_STRING) return;
  if (ref === 0) {
    reply.nullBulk();
    return;
  }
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
}

/** GETSET key value */
export const getset: WriteCommand = {
  kind: "write",
  name: "getset",
  summary: "Sets a string and returns its previous value",
  complexity: "O(1)",
  since: "1.0.0",
  group: "string",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, { name: "value", type: "string" }],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`SET` with the `!GET` argument",
  cost: valueCost,
  run: runGetSet,
};

function runGetSet(context: WriteContext): void {
  const ref = findStringToRead(context, 1);
  if (ref === NOT_A_STRING) return;
  replyValue(context, ref);
  storeArgument(context, { key: 1, value: 2 }, 0);
  context.changed(1, KeyEvent.String, "set");
}
