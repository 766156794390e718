/** What all commands do that wait for elements of lists or sorted sets: BLPOP, BZMPOP and their like. */
import type { EntryRef, ValueType } from "@ferrite/storage";
import type { KeyContext, WriteContext } from "./command.ts";
import { findOfType, OTHER_TYPE } from "./lookup.ts";
import type { WaitingPlace } from "./waiting-line.ts";

/** Takes something out of the collection that is argument `index`, and answers with it. */
export type Pop = (context: WriteContext, index: number, ref: EntryRef) => void;

/** Pops from the first of the keys that has anything, or waits for it; where nobody waits the answer is that of a timeout. */
export function popOrWait(
  context: WriteContext,
  type: ValueType,
  place: WaitingPlace,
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

/** The collection of this type that is argument `index`, or 0. Nobody is answered, and it does not count as used. */
export function collectionAt(context: KeyContext, index: number, type: ValueType): EntryRef {
  const { argv, keyspace, nowMs } = context;
  const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], nowMs);
  return ref !== 0 && keyspace.type(ref) === type ? ref : 0;
}
