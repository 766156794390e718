/** The commands that set, remove and report the expiry of a key. */
import { keyAt, read, write, type SharedFacts } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { ReadCommand, WriteCommand, KeyContext, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey, findKeyUntouched } from "../lookup.ts";
import { anyExpiry, type ExpiryForm } from "../arguments/expire-time.ts";
import type { Argv } from "../../resp/argv.ts";
import { invalidExpireTime, NOT_AN_INTEGER } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { quotedArgument } from "../registry/refusal.ts";

interface Conditions {
  /** Only when the key has no expiry. */
  nx: boolean;
  /** Only when the key has an expiry. */
  xx: boolean;
  /** Only when the new expiry is later. No expiry counts as infinitely late. */
  gt: boolean;
  /** Only when the new expiry is earlier. */
  lt: boolean;
}

/** Sets the expiry of the key at argument 1 from argument 2. A time in the past deletes the key. */
function setExpiry(context: WriteContext, form: ExpiryForm, commandName: string): void {
  const { argv, keyspace, nowMs, reply } = context;
  const conditions = parseConditions(argv);
  if (typeof conditions === "string") return reply.error(conditions);
  const value = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (value === null) return reply.error(NOT_AN_INTEGER);
  const expireAtMs = anyExpiry(value, form, nowMs, context.featureLevel);
  if (expireAtMs === null) return reply.error(invalidExpireTime(commandName));
  const ref = findKey(context, 1);
  if (ref === 0 || !allows(conditions, keyspace.expireAtMs(ref), expireAtMs))
    return reply.integer(0);
  if (expireAtMs > nowMs) {
    keyspace.setExpireAt(ref, expireAtMs);
    context.changed(1, KeyEvent.Generic, "expire");
  } else {
    keyspace.remove(argv.buffer, argv.starts[1], argv.ends[1], nowMs);
    context.changed(1, KeyEvent.Generic, "del");
  }
  reply.integer(1);
}

/** Returns the conditions, or an error text. */
function parseConditions(argv: Argv): Conditions | string {
  if (argv.count === 3) return NO_CONDITIONS;
  const conditions: Conditions = { nx: false, xx: false, gt: false, lt: false };
  for (let index = 3; index < argv.count; index++) {
    if (argv.isWord(index, "NX")) conditions.nx = true;
    else if (argv.isWord(index, "XX")) conditions.xx = true;
    else if (argv.isWord(index, "GT")) conditions.gt = true;
    else if (argv.isWord(index, "LT")) conditions.lt = true;
    else return `ERR Unsupported option ${quotedArgument(argv, index)}`;
  }
  const { nx, xx, gt, lt } = conditions;
  if (nx && (xx || gt || lt)) {
    return "ERR NX and XX, GT or LT options at the same time are not compatible";
  }
  if (gt && lt) return "ERR GT and LT options at the same time are not compatible";
  return conditions;
}

const NO_CONDITIONS: Conditions = { nx: false, xx: false, gt: false, lt: false };

/** `oldMs` is 0 for a key that does not expire. */
function allows(conditions: Conditions, oldMs: number, newMs: number): boolean {
  const expires = oldMs !== 0;
  if (conditions.nx && expires) return false;
  if (conditions.xx && !expires) return false;
  if (conditions.gt && (!expires || newMs <= oldMs)) return false;
  return !(conditions.lt && expires && newMs >= oldMs);
}

const CONDITION = "[condition: NX | XX | GT | LT]@7.0.0";

const EXPIRE = {
  group: "generic",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  history: [["7.0.0", "Added the `NX`, `XX`, `GT` and `LT` options."]],
} satisfies SharedFacts;

export const expire: WriteCommand = write("expire", EXPIRE, {
  summary: "Sets the time to live of a key in seconds",
  since: "1.0.0",
  syntax: `key seconds:integer ${CONDITION}`,
  cost: basicCost,
  run: (context) => setExpiry(context, { unit: "seconds", origin: "now" }, "expire"),
});

export const pexpire: WriteCommand = write("pexpire", EXPIRE, {
  summary: "Sets the time to live of a key in milliseconds",
  since: "2.6.0",
  syntax: `key milliseconds:integer ${CONDITION}`,
  cost: basicCost,
  run: (context) => setExpiry(context, { unit: "milliseconds", origin: "now" }, "pexpire"),
});

export const expireat: WriteCommand = write("expireat", EXPIRE, {
  summary: "Sets the expiration time of a key to a Unix time in seconds",
  since: "1.2.0",
  syntax: `key unix-time-seconds:unix-time ${CONDITION}`,
  cost: basicCost,
  run: (context) => setExpiry(context, { unit: "seconds", origin: "epoch" }, "expireat"),
});

export const pexpireat: WriteCommand = write("pexpireat", EXPIRE, {
  summary: "Sets the expiration time of a key to a Unix time in milliseconds",
  since: "2.6.0",
  syntax: `key unix-time-milliseconds:unix-time ${CONDITION}`,
  cost: basicCost,
  run: (context) => setExpiry(context, { unit: "milliseconds", origin: "epoch" }, "pexpireat"),
});

export const persist: WriteCommand = write("persist", "generic", {
  summary: "Removes the expiration time of a key",
  since: "2.2.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  syntax: "key",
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

export const ttl: ReadCommand = read("ttl", "generic", {
  summary: "Returns the time to live of a key in seconds",
  since: "1.0.0",
  flags: ["fast"],
  syntax: "key",
  history: [["2.8.0", "Returns -2 if the key does not exist."]],
  tips: ["nondeterministic_output"],
  cost: basicCost,
  run: (context) => replyExpiry(context, { unit: "seconds", origin: "now" }),
});

export const pttl: ReadCommand = read("pttl", "generic", {
  summary: "Returns the time to live of a key in milliseconds",
  since: "2.6.0",
  flags: ["fast"],
  syntax: "key",
  history: [["2.8.0", "Returns -2 if the key does not exist."]],
  tips: ["nondeterministic_output"],
  cost: basicCost,
  run: (context) => replyExpiry(context, { unit: "milliseconds", origin: "now" }),
});

export const expiretime: ReadCommand = read("expiretime", "generic", {
  summary: "Returns the expiration time of a key as a Unix time in seconds",
  since: "7.0.0",
  flags: ["fast"],
  syntax: "key",
  cost: basicCost,
  run: (context) => replyExpiry(context, { unit: "seconds", origin: "epoch" }),
});

export const pexpiretime: ReadCommand = read("pexpiretime", "generic", {
  summary: "Returns the expiration time of a key as a Unix time in milliseconds",
  since: "7.0.0",
  flags: ["fast"],
  syntax: "key",
  cost: basicCost,
  run: (context) => replyExpiry(context, { unit: "milliseconds", origin: "epoch" }),
});

/** The special replies of TTL, PTTL, EXPIRETIME and PEXPIRETIME. */
const NO_KEY = -2;
const NO_EXPIRY = -1;

/** Replies with the expiry of the key at argument 1. Seconds are rounded half up. */
function replyExpiry(context: KeyContext, form: ExpiryForm): void {
  const { keyspace, nowMs, reply } = context;
  const ref = findKeyUntouched(context, 1);
  if (ref === 0) return reply.integer(NO_KEY);
  const expireAtMs = keyspace.expireAtMs(ref);
  if (expireAtMs === 0) return reply.integer(NO_EXPIRY);
  const timeMs = form.origin === "epoch" ? expireAtMs : Math.max(0, expireAtMs - nowMs);
  reply.integer(form.unit === "milliseconds" ? timeMs : Math.floor((timeMs + 500) / 1000));
}
