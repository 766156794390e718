/**
 * Locks: a string that expires, whose value is its owner. What EXTEND and UNLOCK have in common.
 */
import type { EntryRef } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { findString, NOT_A_STRING } from "../string/value.ts";
import { isArgument, positiveArgument } from "./own-key.ts";

export const HELD_BY_ANOTHER = "DISTLOCK lock is held by another owner";
const NOT_THE_OWNER = "DISTLOCK caller is not the lock owner";

/** The lock that is argument 1 when argument 2 is its owner; 0: nobody holds it. Null: the client was told why not. */
export function ownLock(context: WriteContext): EntryRef | null {
  const ref = findString(context, 1);
  if (ref === NOT_A_STRING) return null;
  if (ref === 0 || isArgument(context, ref, 2)) return ref;
  context.reply.error(NOT_THE_OWNER);
  return null;
}

/** When a lock ends that is held from now on for as many ms as argument `index` says; null when that is no number above 0. */
export function lockEndMs(context: WriteContext, index: number): number | null {
  const milliseconds = positiveArgument(context, index);
  return milliseconds === null ? null : context.nowMs + milliseconds;
}
