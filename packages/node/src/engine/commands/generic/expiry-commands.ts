/** The commands that set, remove and report the expiry of a key. */
import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { basicCost } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { KEY, keyAt } from "../key-specs.ts";
import { findKey } from "../lookup.ts";
import { replyExpiry } from "./reply-expiry.ts";
import { setExpiry } from "./set-expiry.ts";

/** EXPIRE key seconds [NX | XX | GT | LT] */
export const expire: WriteCommand = {
  kind: "write",
  name: "expire",
  summary: "Sets the time to live of a key in seconds",
  complexity: "O(1)",
  since: "1.0.0",
  group: "generic",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "fast"],
  categories: ["keyspace", "write", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    { name: "seconds", type: "integer" },
    {
      name: "condition",
      type: "oneof",
      since: "7.0.0",
      flags: ["optional"],
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
        { name: "gt", type: "pure-token", token: "GT" },
        { name: "lt", type: "pure-token", token: "LT" },
      ],
    },
  ],
  history: [["7.0.0", "Added the `NX`, `XX`, `GT` and `LT` options."]],
  cost: basicCost,
  run: runExpire,
};

function runExpire(context: WriteContext): void {
  setExpiry(context, { unit: "seconds", origin: "now" }, "expire");
}

/** PEXPIRE key milliseconds [NX | XX | GT | LT] */
export const pexpire: WriteCommand = {
  kind: "write",
  name: "pexpire",
  summary: "Sets the time to live of a key in milliseconds",
  complexity: "O(1)",
  since: "2.6.0",
  group: "generic",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "fast"],
  categories: ["keyspace", "write", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    { name: "milliseconds", type: "integer" },
    {
      name: "condition",
      type: "oneof",
      since: "7.0.0",
      flags: ["optional"],
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
        { name: "gt", type: "pure-token", token: "GT" },
        { name: "lt", type: "pure-token", token: "LT" },
      ],
    },
  ],
  history: [["7.0.0", "Added the `NX`, `XX`, `GT` and `LT` options."]],
  cost: basicCost,
  run: runPExpire,
};

function runPExpire(context: WriteContext): void {
  setExpiry(context, { unit: "milliseconds", origin: "now" }, "pexpire");
}

/** EXPIREAT key unix-time-seconds [NX | XX | GT | LT] */
export const expireat: WriteCommand = {
  kind: "write",
  name: "expireat",
  summary: "Sets the expiration time of a key to a Unix time in seconds",
  complexity: "O(1)",
  since: "1.2.0",
  group: "generic",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "fast"],
  categories: ["keyspace", "write", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    { name: "unix-time-seconds", type: "unix-time" },
    {
      name: "condition",
      type: "oneof",
      since: "7.0.0",
      flags: ["optional"],
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
        { name: "gt", type: "pure-token", token: "GT" },
        { name: "lt", type: "pure-token", token: "LT" },
      ],
    },
  ],
  history: [["7.0.0", "Added the `NX`, `XX`, `GT` and `LT` options."]],
  cost: basicCost,
  run: runExpireAt,
};

function runExpireAt(context: WriteContext): void {
  setExpiry(context, { unit: "seconds", origin: "epoch" }, "expireat");
}

/** PEXPIREAT key unix-time-milliseconds [NX | XX | GT | LT] */
export const pexpireat: WriteCommand = {
  kind: "write",
  name: "pexpireat",
  summary: "Sets the expiration time of a key to a Unix time in milliseconds",
  complexity: "O(1)",
  since: "2.6.0",
  group: "generic",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "fast"],
  categories: ["keyspace", "write", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    { name: "unix-time-milliseconds", type: "unix-time" },
    {
      name: "condition",
      type: "oneof",
      since: "7.0.0",
      flags: ["optional"],
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
        { name: "gt", type: "pure-token", token: "GT" },
        { name: "lt", type: "pure-token", token: "LT" },
      ],
    },
  ],
  history: [["7.0.0", "Added the `NX`, `XX`, `GT` and `LT` options."]],
  cost: basicCost,
  run: runPExpireAt,
};

function runPExpireAt(context: WriteContext): void {
  setExpiry(context, { unit: "milliseconds", origin: "epoch" }, "pexpireat");
}

/** PERSIST key */
export const persist: WriteCommand = {
  kind: "write",
  name: "persist",
  summary: "Removes the expiration time of a key",
  complexity: "O(1)",
  since: "2.2.0",
  group: "generic",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["write", "fast"],
  categories: ["keyspace", "write", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [KEY],
  cost: basicCost,
  run: runPersist,
};

function runPersist(context: WriteContext): void {
  const { keyspace, reply } = context;
  const ref = findKey(context, 1);
  const expires = ref !== 0 && keyspace.expireAtMs(ref) !== 0;
  if (expires) {
    keyspace.setExpireAt(ref, 0);
    context.changed(1, KeyEvent.Generic, "persist");
  }
  reply.integer(expires ? 1 : 0);
}

/** TTL key */
export const ttl: ReadCommand = {
  kind: "read",
  name: "ttl",
  summary: "Returns the time to live of a key in seconds",
  complexity: "O(1)",
  since: "1.0.0",
  group: "generic",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["keyspace", "read", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  history: [["2.8.0", "Returns -2 if the key does not exist."]],
  tips: ["nondeterministic_output"],
  cost: basicCost,
  run: runTtl,
};

function runTtl(context: KeyContext): void {
  replyExpiry(context, { unit: "seconds", origin: "now" });
}

/** PTTL key */
export const pttl: ReadCommand = {
  kind: "read",
  name: "pttl",
  summary: "Returns the time to live of a key in milliseconds",
  complexity: "O(1)",
  since: "2.6.0",
  group: "generic",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["keyspace", "read", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  history: [["2.8.0", "Returns -2 if the key does not exist."]],
  tips: ["nondeterministic_output"],
  cost: basicCost,
  run: runPTtl,
};

function runPTtl(context: KeyContext): void {
  replyExpiry(context, { unit: "milliseconds", origin: "now" });
}

/** EXPIRETIME key */
export const expiretime: ReadCommand = {
  kind: "read",
  name: "expiretime",
  summary: "Returns the expiration time of a key as a Unix time in seconds",
  complexity: "O(1)",
  since: "7.0.0",
  group: "generic",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["keyspace", "read", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  cost: basicCost,
  run: runExpireTime,
};

function runExpireTime(context: KeyContext): void {
  replyExpiry(context, { unit: "seconds", origin: "epoch" });
}

/** PEXPIRETIME key */
export const pexpiretime: ReadCommand = {
  kind: "read",
  name: "pexpiretime",
  summary: "Returns the expiration time of a key as a Unix time in milliseconds",
  complexity: "O(1)",
  since: "7.0.0",
  group: "generic",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["keyspace", "read", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  cost: basicCost,
  run: runPExpireTime,
};

function runPExpireTime(context: KeyContext): void {
  replyExpiry(context, { unit: "milliseconds", origin: "epoch" });
}
