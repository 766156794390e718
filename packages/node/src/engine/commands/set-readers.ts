/**
 * Assigns reader slots (`Sets.open`) in commands that name many sets. A reader takes kilobytes of heap and is never
 * freed, so only the first sets get their own; the others share one.
 */
import type { ByteRange, EntryRef, KeyspaceApi } from "@ferrite/storage";

export const OWN_READERS_MAX = 64;
/** The slot for iteration, which covers one set at a time. */
export const ITERATION_READER = 0;
const LOOKUP_READER = 1;
export const FIRST_OWN_READER = 2;

/** Tests membership in a set that has no reader of its own. */
export function setHas({ sets }: KeyspaceApi, ref: EntryRef, member: ByteRange): boolean {
  return sets.open(ref, LOOKUP_READER).has(member.buffer, member.start, member.end);
}
