/** Opens sets for the set commands. */
import { ValueType, type SetReader } from "@ferrite/storage";
import { BulkRow } from "../bulk-row.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { KeyContext } from "../command.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";

const key = new ArgumentRange();
const row = new BulkRow();

/** The set at key argument `index`, which is empty if the key is missing. Returns null after a WRONGTYPE reply. */
export function openSetToRead(context: KeyContext, index: number): SetReader | null {
  const ref = findOfTypeToRead(context, index, ValueType.Set);
  return ref === OTHER_TYPE ? null : context.keyspace.sets.open(ref);
}

/** Like `openSetToRead`, and directs the changes of `keyspace.sets` to this set, which is created on demand. */
export function openSetToWrite(context: KeyContext, index: number): SetReader | null {
  const ref = findOfType(context, index, ValueType.Set);
  if (ref === OTHER_TYPE) return null;
  const { sets } = context.keyspace;
  sets.edit(key.set(context.argv, index), ref, context.nowMs);
  return sets.open(ref);
}

export function replyMembers({ reply }: KeyContext, set: SetReader): void {
  reply.set(set.length);
  row.begin(reply);
  while (set.next()) row.add(set.buffer, set.start, set.end);
  row.end();
}
