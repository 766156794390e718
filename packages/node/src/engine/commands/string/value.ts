/** Finds, returns and stores string values for the string commands. */
import { ValueType, WORD_COPY_BYTES_MAX, type EntryRef } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { addCopyEffort } from "../effort.ts";
import { decimalLength, writeDecimal } from "../arguments/integer.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";

/**
 * The default of Redis's proto-max-bulk-len. It is fixed here, because the result of a write must not depend on the
 * settings of the node that applies it.
 */
export const STRING_BYTES_MAX: number = 512 * 1024 * 1024;

/** How the commands that grow a string differ from Redis. */
export const FIXED_STRING_LIMIT: string =
  "accepts strings up to 512 MiB regardless of `proto-max-bulk-len`, so that a write has the " +
  "same result on every node";

/** The key holds another type, and WRONGTYPE has been sent. */
export const NOT_A_STRING: number = OTHER_TYPE;

/** The string at key argument `index`. Returns 0 for a missing key, and NOT_A_STRING after a WRONGTYPE reply. */
export function findString(context: KeyContext, index: number): EntryRef {
  return findOfType(context, index, ValueType.String);
}

/** `findString` for a read: counts a hit or a miss. */
export function findStringToRead(context: KeyContext, index: number): EntryRef {
  return findOfTypeToRead(context, index, ValueType.String);
}

/** Replies with the value of `ref`, or with null if `ref` is 0. */
export function replyValue(context: KeyContext, ref: EntryRef): void {
  if (ref === 0) return context.reply.nullBulk();
  const { keyspace, reply } = context;
  const length = keyspace.valueLength(ref);
  if (length <= WORD_COPY_BYTES_MAX && reply.bulkRoom !== undefined) {
    const at = reply.bulkRoom(length);
    if (at >= 0) keyspace.copyValue(ref, reply.room!, at);
    return;
  }
  const start = keyspace.valueStart(ref);
  reply.bulkRange(keyspace.valueBuffer(ref), start, start + length);
}

/**
 * Resizes a string, keeping its bytes and its expiry and padding with zeros. If `ref` is 0, it creates the key of
 * argument `index`. `isChange` is false when the caller overwrites the whole value.
 */
export function resizeValue(
  context: KeyContext,
  index: number,
  ref: EntryRef,
  length: number,
  isChange = true,
): EntryRef {
  addCopyEffort(Math.max(length - (ref === 0 ? 0 : context.keyspace.valueLength(ref)), 0));
  if (ref !== 0) return context.keyspace.resizeString(ref, length, isChange);
  const { argv, keyspace, nowMs } = context;
  const start = argv.starts[index];
  const end = argv.ends[index];
  const created = keyspace.setStringFast(argv.buffer, start, end, end, end, 0, nowMs);
  return length === 0 ? created : keyspace.resizeString(created, length, isChange);
}

/** Like `resizeValue`, for a write that overwrites only the existing bytes `[from, to)`. The string grows to `to` if it is shorter. */
export function openRange(context: KeyContext, ref: EntryRef, from: number, to: number): EntryRef {
  if (ref === 0) return resizeValue(context, 1, ref, to);
  const oldLength = context.keyspace.valueLength(ref);
  addCopyEffort(Math.max(to - oldLength, 0));
  return context.keyspace.resizeString(ref, Math.max(oldLength, to), true, from, to);
}

/** Stores argument `value` under the key of argument `key`; an expiry of 0 is none. */
export function storeArgument(
  context: KeyContext,
  index: { readonly key: number; readonly value: number },
  expireAtMs: number,
): void {
  const { argv, keyspace, nowMs } = context;
  const { starts, ends } = argv;
  keyspace.setStringFast(
    argv.buffer,
    starts[index.key],
    ends[index.key],
    starts[index.value],
    ends[index.value],
    expireAtMs,
    nowMs,
  );
}

/** Stores a safe integer under the key of argument `index`, in place, keeping an expiry. */
export function storeInteger(
  context: KeyContext,
  index: number,
  ref: EntryRef,
  value: number,
): void {
  const length = decimalLength(value);
  const entry = resizeValue(context, index, ref, length, false);
  const { keyspace } = context;
  writeDecimal(keyspace.valueBuffer(entry), keyspace.valueStart(entry), length, value);
}

/** Stores an ASCII text under the key of argument `index`, in place, keeping an expiry. */
export function storeText(context: KeyContext, index: number, ref: EntryRef, text: string): void {
  const entry = resizeValue(context, index, ref, text.length, false);
  const { keyspace } = context;
  const buffer = keyspace.valueBuffer(entry);
  const start = keyspace.valueStart(entry);
  for (let offset = 0; offset < text.length; offset++) {
    buffer[start + offset] = text.charCodeAt(offset);
  }
}
