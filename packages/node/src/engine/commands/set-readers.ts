/**
 * Assigns reader slots (`Sets.open`) in commands that name many sets. A reader takes kilobytes of heap and is never
 * freed, so only the first sets get their own; the others share one.
 */
import type { ByteRange, EntryRef } from "@ferrite/storage";
import type { KeyContext } from "./command.ts";

export const OWN_READERS_MAX = 64;
/** The slot for iteration, which covers one set at a time. */
export const ITERATION_READER = 0;
const LOOKUP_READER = 1;
export const FIRST_OWN_READER = 2;

/** Tests membership in a set that has no reader of its own. */
export function setHas({ keyspace, nowMs }: KeyContext, ref: EntryRef, member: ByteRange): boolean {
  return keyspace.sets.open(ref, nowMs, LOOKUP_READER).has(member.buffer, member.start, member.end);
}

/** The deadline of a member in such a set, or 0. */
export function deadlineIn({ keyspace }: KeyContext, ref: EntryRef, member: ByteRange): number {
  const set = keyspace.sets.open(ref, 0, LOOKUP_READER);
  return set.has(member.buffer, member.start, member.end) ? set.deadlineMs : 0;
}
