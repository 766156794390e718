/** The lock commands of FerricStore. A lock is an expiring string whose value is its owner. */
import type { EntryRef } from "@ferrite/storage";
import { reportsLostLocks } from "../../replay/level-rules.ts";
import { keyAt, write } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { NOT_AN_INTEGER, refused, SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findString, NOT_A_STRING, storeArgument } from "../string/value.ts";
import { isArgument, positiveArgument } from "./own-key.ts";

const HELD_BY_ANOTHER = "DISTLOCK lock is held by another owner";
const NOT_THE_OWNER = "DISTLOCK caller is not the lock owner";

/** Returns the lock at argument 1 if argument 2 owns it, 0 if it is not held, or null after an error reply. */
function ownLock(context: WriteContext): EntryRef | null {
  const ref = findString(context, 1);
  if (ref === NOT_A_STRING) return null;
  if (ref === 0 || isArgument(context, ref, 2)) return ref;
  return refused(context.reply, NOT_THE_OWNER);
}

/** Returns the expiry for the duration in ms at argument `index`, or null if that is not a positive integer. */
function lockEndMs(context: WriteContext, index: number): number | null {
  const milliseconds = positiveArgument(context, index);
  return milliseconds === null ? null : context.nowMs + milliseconds;
}

const FERRICSTORE = { group: "ferrite", since: "1.0.0", categories: ["string"] } as const;

export const lock: WriteCommand = write("lock", FERRICSTORE, {
  summary:
    "Acquires or extends a lock with a TTL. With `FENCING`, returns an increasing fencing token",
  flags: ["denyoom", "fast"],
  syntax: "key owner milliseconds:integer [FENCING]",
  cost: basicCost,
  run(context) {
    const { argv, reply } = context;
    const isFenced = argv.count === 5 && argv.isWord(4, "FENCING");
    if (argv.count > 4 && !isFenced) return reply.error(SYNTAX_ERROR);
    const endMs = lockEndMs(context, 3);
    if (endMs === null) return reply.error(NOT_AN_INTEGER);
    const ref = findString(context, 1);
    if (ref === NOT_A_STRING) return;
    if (ref !== 0 && !isArgument(context, ref, 2)) return reply.error(HELD_BY_ANOTHER);
    storeArgument(context, { key: 1, value: 2 }, endMs);
    context.changed(1, KeyEvent.String, "set");
    context.happened(1, KeyEvent.Generic, "expire");
    // Every later change has a higher number, even after the lock is deleted, so an external store can reject stale
    // tokens.
    if (isFenced) reply.integer(context.changeNumber);
    else reply.ok();
  },
});

export const unlock: WriteCommand = write("unlock", FERRICSTORE, {
  summary:
    "Releases a lock. Returns 1, or 0 if the lock is free or has expired, or an error if " +
    "another owner holds it",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  syntax: "key owner",
  cost: basicCost,
  run(context) {
    const { argv, keyspace, nowMs, reply } = context;
    const ref = ownLock(context);
    if (ref === null) return;
    if (ref === 0) return reply.integer(reportsLostLocks(context.featureLevel) ? 0 : 1);
    keyspace.remove(argv.buffer, argv.starts[1], argv.ends[1], nowMs);
    context.changed(1, KeyEvent.Generic, "del");
    reply.integer(1);
  },
});

const NOT_HELD = "DISTLOCK lock does not exist or has expired";

export const extend: WriteCommand = write("extend", FERRICSTORE, {
  summary: "Sets a new time to live on a lock that the caller holds",
  flags: ["fast"],
  syntax: "key owner milliseconds:integer",
  cost: basicCost,
  run(context) {
    const { keyspace, reply } = context;
    const endMs = lockEndMs(context, 3);
    if (endMs === null) return reply.error(NOT_AN_INTEGER);
    const ref = ownLock(context);
    if (ref === null) return;
    if (ref === 0) return reply.error(NOT_HELD);
    keyspace.setExpireAt(ref, endMs);
    context.changed(1, KeyEvent.Generic, "expire");
    reply.integer(1);
  },
});
