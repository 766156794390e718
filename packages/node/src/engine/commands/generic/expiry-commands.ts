/** The commands that set, remove and report the expiry of a key. */
import { arg, KEY, keyAt, oneOf, optional, read, word, write } from "../builders.ts";
import type { ReadCommand, WriteCommand, KeyContext } from "../command.ts";
import { basicCost } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey, findKeyUntouched } from "../lookup.ts";
import { setExpiry } from "./set-expiry.ts";
import type { ExpiryForm } from "../arguments/expire-time.ts";

/** EXPIRE key seconds [NX | XX | GT | LT] */
export const expire: WriteCommand = write("expire", "generic", {
  summary: "Sets the time to live of a key in seconds",
  complexity: "O(1)",
  since: "1.0.0",
  arity: -3,
  flags: ["write", "fast"],
  categories: ["keyspace"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    arg("seconds", "integer"),
    {
      ...optional(oneOf("condition", word("NX"), word("XX"), word("GT"), word("LT"))),
      since: "7.0.0",
    },
  ],
  history: [["7.0.0", "Added the `NX`, `XX`, `GT` and `LT` options."]],
  cost: basicCost,
  run(context) {
    setExpiry(context, { unit: "seconds", origin: "now" }, "expire");
  },
});

/** PEXPIRE key milliseconds [NX | XX | GT | LT] */
export const pexpire: WriteCommand = write("pexpire", "generic", {
  summary: "Sets the time to live of a key in milliseconds",
  complexity: "O(1)",
  since: "2.6.0",
  arity: -3,
  flags: ["write", "fast"],
  categories: ["keyspace"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    arg("milliseconds", "integer"),
    {
      ...optional(oneOf("condition", word("NX"), word("XX"), word("GT"), word("LT"))),
      since: "7.0.0",
    },
  ],
  history: [["7.0.0", "Added the `NX`, `XX`, `GT` and `LT` options."]],
  cost: basicCost,
  run(context) {
    setExpiry(context, { unit: "milliseconds", origin: "now" }, "pexpire");
  },
});

/** EXPIREAT key unix-time-seconds [NX | XX | GT | LT] */
export const expireat: WriteCommand = write("expireat", "generic", {
  summary: "Sets the expiration time of a key to a Unix time in seconds",
  complexity: "O(1)",
  since: "1.2.0",
  arity: -3,
  flags: ["write", "fast"],
  categories: ["keyspace"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    arg("unix-time-seconds", "unix-time"),
    {
      ...optional(oneOf("condition", word("NX"), word("XX"), word("GT"), word("LT"))),
      since: "7.0.0",
    },
  ],
  history: [["7.0.0", "Added the `NX`, `XX`, `GT` and `LT` options."]],
  cost: basicCost,
  run(context) {
    setExpiry(context, { unit: "seconds", origin: "epoch" }, "expireat");
  },
});

/** PEXPIREAT key unix-time-milliseconds [NX | XX | GT | LT] */
export const pexpireat: WriteCommand = write("pexpireat", "generic", {
  summary: "Sets the expiration time of a key to a Unix time in milliseconds",
  complexity: "O(1)",
  since: "2.6.0",
  arity: -3,
  flags: ["write", "fast"],
  categories: ["keyspace"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    arg("unix-time-milliseconds", "unix-time"),
    {
      ...optional(oneOf("condition", word("NX"), word("XX"), word("GT"), word("LT"))),
      since: "7.0.0",
    },
  ],
  history: [["7.0.0", "Added the `NX`, `XX`, `GT` and `LT` options."]],
  cost: basicCost,
  run(context) {
    setExpiry(context, { unit: "milliseconds", origin: "epoch" }, "pexpireat");
  },
});

/** PERSIST key */
export const persist: WriteCommand = write("persist", "generic", {
  summary: "Removes the expiration time of a key",
  complexity: "O(1)",
  since: "2.2.0",
  arity: 2,
  flags: ["write", "fast"],
  categories: ["keyspace"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [KEY],
  cost: basicCost,
  run(context) {
    const { keyspace, reply } = context;
    const ref = findKey(context, 1);
    const expires = ref !== 0 && keyspace.expireAtMs(ref) !== 0;
    if (expires) {
      keyspace.setExpireAt(ref, 0);
      context.changed(1, KeyEvent.Generic, "persist");
    }
    reply.integer(expires ? 1 : 0);
  },
});

/** TTL key */
export const ttl: ReadCommand = read("ttl", "generic", {
  summary: "Returns the time to live of a key in seconds",
  complexity: "O(1)",
  since: "1.0.0",
  arity: 2,
  flags: ["readonly", "fast"],
  categories: ["keyspace"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  history: [["2.8.0", "Returns -2 if the key does not exist."]],
  tips: ["nondeterministic_output"],
  cost: basicCost,
  run(context) {
    replyExpiry(context, { unit: "seconds", origin: "now" });
  },
});

/** PTTL key */
export const pttl: ReadCommand = read("pttl", "generic", {
  summary: "Returns the time to live of a key in milliseconds",
  complexity: "O(1)",
  since: "2.6.0",
  arity: 2,
  flags: ["readonly", "fast"],
  categories: ["keyspace"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  history: [["2.8.0", "Returns -2 if the key does not exist."]],
  tips: ["nondeterministic_output"],
  cost: basicCost,
  run(context) {
    replyExpiry(context, { unit: "milliseconds", origin: "now" });
  },
});

/** EXPIRETIME key */
export const expiretime: ReadCommand = read("expiretime", "generic", {
  summary: "Returns the expiration time of a key as a Unix time in seconds",
  complexity: "O(1)",
  since: "7.0.0",
  arity: 2,
  flags: ["readonly", "fast"],
  categories: ["keyspace"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  cost: basicCost,
  run(context) {
    replyExpiry(context, { unit: "seconds", origin: "epoch" });
  },
});

/** PEXPIRETIME key */
export const pexpiretime: ReadCommand = read("pexpiretime", "generic", {
  summary: "Returns the expiration time of a key as a Unix time in milliseconds",
  complexity: "O(1)",
  since: "7.0.0",
  arity: 2,
  flags: ["readonly", "fast"],
  categories: ["keyspace"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  cost: basicCost,
  run(context) {
    replyExpiry(context, { unit: "milliseconds", origin: "epoch" });
  },
});

/** The special replies of TTL, PTTL, EXPIRETIME and PEXPIRETIME. */
const NO_KEY = -2;
const NO_EXPIRY = -1;

/** Replies with the expiry of the key at argument 1. Seconds are rounded half up. */
function replyExpiry(context: KeyContext, form: ExpiryForm): void {
  const { keyspace, nowMs, reply } = context;
  const ref = findKeyUntouched(context, 1);
  if (ref === 0) {
    reply.integer(NO_KEY);
    return;
  }
  const expireAtMs = keyspace.expireAtMs(ref);
  if (expireAtMs === 0) {
    reply.integer(NO_EXPIRY);
    return;
  }
  const timeMs = form.origin === "epoch" ? expireAtMs : Math.max(0, expireAtMs - nowMs);
  reply.integer(form.unit === "milliseconds" ? timeMs : Math.floor((timeMs + 500) / 1000));
}
