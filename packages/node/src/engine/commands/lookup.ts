/** Key lookup for commands. */
import type { EntryRef, ValueType } from "@ferrite/storage";
import type { KeyContext } from "./command.ts";
import { WRONG_TYPE } from "./error-texts.ts";

/** Returned after a WRONGTYPE reply. */
export const OTHER_TYPE = -1;

/** Returns the unexpired entry for the key at argument `index`, or 0, and records the access. */
export function findKey(context: KeyContext, index: number): EntryRef {
  const { argv, keyspace, nowMs } = context;
  const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], nowMs);
  markUsed(context, ref);
  return ref;
}

function markUsed({ keyspace, nowMs, skipsTouch }: KeyContext, ref: EntryRef): void {
  if (ref !== 0 && skipsTouch !== true) keyspace.touch(ref, nowMs);
}

/** `findKey` for a read: counts a hit or a miss. */
export function findKeyToRead(context: KeyContext, index: number): EntryRef {
  return counted(context, index, findKey(context, index));
}

/** `findKeyToRead` for a key that is not an argument. */
export function findNamedToRead(context: KeyContext, key: Buffer): EntryRef {
  const { keyspace, nowMs, lookups } = context;
  const ref = keyspace.find(key, 0, key.length, nowMs);
  markUsed(context, ref);
  if (lookups === undefined) return ref;
  if (ref === 0) {
    lookups.misses += 1;
    lookups.missed?.(key, 0, key.length, keyspace.database);
  } else {
    lookups.hits += 1;
  }
  return ref;
}

function counted(context: KeyContext, index: number, ref: EntryRef): EntryRef {
  const { lookups } = context;
  if (lookups === undefined) return ref;
  if (ref === 0) {
    const { argv, keyspace } = context;
    lookups.misses += 1;
    lookups.missed?.(argv.buffer, argv.starts[index], argv.ends[index], keyspace.database);
  } else {
    lookups.hits += 1;
  }
  return ref;
}

/** `findKeyToRead` without recording an access (TTL, TYPE, OBJECT). */
export function findKeyUntouched(context: KeyContext, index: number): EntryRef {
  const { argv, keyspace, nowMs } = context;
  const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], nowMs);
  return counted(context, index, ref);
}

/** `findKey` with a type check. Returns `OTHER_TYPE` after a WRONGTYPE reply. */
export function findOfType(context: KeyContext, index: number, type: ValueType): EntryRef {
  return requireType(context, findKey(context, index), type);
}

/** `findOfType` for a read: counts a hit or a miss. */
export function findOfTypeToRead(context: KeyContext, index: number, type: ValueType): EntryRef {
  return requireType(context, findKeyToRead(context, index), type);
}

function requireType(context: KeyContext, ref: EntryRef, type: ValueType): EntryRef {
  if (ref === 0 || context.keyspace.type(ref) === type) return ref;
  context.reply.error(WRONG_TYPE);
  return OTHER_TYPE;
}
