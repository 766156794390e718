/**
 * The places of readers (`Sets.open`) in commands that name many sets. A reader takes kilobytes of the heap and is kept, so only the first
 * sets have one of their own; the others take turns.
 */
import type { ByteRange, EntryRef, KeyspaceApi } from "@ferrite/storage";

export const OWN_READERS_MAX = 64;
/** Sets are walked one after the other. */
export const WALKED_PLACE = 0;
const ASKED_PLACE = 1;
export const FIRST_OWN_PLACE = 2;

/** Of a set without a reader of its own. */
export function setHas({ sets }: KeyspaceApi, ref: EntryRef, member: ByteRange): boolean {
  return sets.open(ref, ASKED_PLACE).has(member.buffer, member.start, member.end);
}
