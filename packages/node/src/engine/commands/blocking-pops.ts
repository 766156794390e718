/** Helpers for the blocking pops on lists and sorted sets, such as BLPOP and BZMPOP. */
import type { EntryRef, ValueType } from "@ferrite/storage";
import type { KeyContext, WriteContext } from "./command.ts";
import { findOfType, OTHER_TYPE } from "./lookup.ts";
import type { WaitTarget } from "./wait-queues.ts";

/** Pops from the collection at argument `index`, and writes the reply. */
export type Pop = (context: WriteContext, index: number, ref: EntryRef) => void;

/**
 * Pops from the first key that has elements not reserved for earlier blocked clients, or else joins the wait queue
 * (`line`). If blocking is not allowed, replies as after a timeout.
 */
export function popOrWait(
  context: WriteContext,
  type: ValueType,
  place: WaitTarget,
  pop: Pop,
): void {
  const { line, reply } = context;
  for (let index = place.first; index < place.first + place.count; index++) {
    const ref = findOfType(context, index, type);
    if (ref === OTHER_TYPE) return;
    if (ref === 0 || line?.isTaken(index, place.queue) === true) continue;
    pop(context, index, ref);
    return;
  }
  if (line === undefined) reply.nullArray();
  else line.join(place);
}

/** Returns the collection of this type at argument `index`, or 0. It writes no error and records no access. */
export function collectionAt(context: KeyContext, index: number, type: ValueType): EntryRef {
  const { argv, keyspace, nowMs } = context;
  const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], nowMs);
  return ref !== 0 && keyspace.type(ref) === type ? ref : 0;
}
