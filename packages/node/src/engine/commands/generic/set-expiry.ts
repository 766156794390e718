/** The shared implementation of EXPIRE, PEXPIRE, EXPIREAT and PEXPIREAT. */
import type { Argv } from "../../resp/argv.ts";
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { invalidExpireTime, NOT_AN_INTEGER } from "../error-texts.ts";
import { anyExpiry, type ExpiryForm } from "../arguments/expire-time.ts";
import { parseInteger } from "../arguments/integer.ts";
import { findKey } from "../lookup.ts";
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
export function setExpiry(context: WriteContext, form: ExpiryForm, commandName: string): void {
  const { argv, keyspace, nowMs, reply } = context;
  const conditions = parseConditions(argv);
  if (typeof conditions === "string") {
    reply.error(conditions);
    return;
  }
  const value = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (value === null) {
    reply.error(NOT_AN_INTEGER);
    return;
  }
  const expireAtMs = anyExpiry(value, form, nowMs);
  if (expireAtMs === null) {
    reply.error(invalidExpireTime(commandName));
    return;
  }
  const ref = findKey(context, 1);
  if (ref === 0 || !allows(conditions, keyspace.expireAtMs(ref), expireAtMs)) {
    reply.integer(0);
    return;
  }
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
