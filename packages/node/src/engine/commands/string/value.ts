/** What the string commands share: reading the value behind a key, answering with it, storing a text. */
import { ValueType, WORD_COPY_BYTES_MAX, type EntryRef } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { addCopyEffort } from "../effort.ts";
import { decimalLength, writeDecimal } from "../arguments/integer.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";

/**
 * Bytes a string may have. Redis' proto-max-bulk-len at its default; fixed here, because what a write does must not
 * depend on the settings of the node that applies it.
 */
export const STRING_BYTES_MAX: number = 512 * 1024 * 1024;

/** The key holds another type; the client was told. */
export const NOT_A_STRING: number = OTHER_TYPE;

/** The string entry whose key is argument `index`, 0 when there is none, NOT_A_STRING after a WRONGTYPE answer. */
export function findString(context: KeyContext, index: number): EntryRef {
  return findOfType(context, index, ValueType.String);
}

/** `findString` for a read: counts a hit or a miss. */
export function findStringToRead(context: KeyContext, index: number): EntryRef {
  return findOfTypeToRead(context, index, ValueType.String);
}

/** Answers with the value of `ref`, or null for 0. */
export function replyValue(context: KeyContext, ref: EntryRef): void {
  if (ref === 0) {
    context.reply.nullBulk();
    return;
  }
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
 * Makes `ref` (or, for 0, a new entry under the key of argument `index`) hold `length` bytes: old ones kept, new ones
 * zero. An expiry stays. `isChange` is false for a value that is written anew.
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
