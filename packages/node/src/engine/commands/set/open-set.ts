/** Opens sets for the set commands. */
import { ValueType, type EntryRef, type SetReader } from "@ferrite/storage";
import { LEVEL_0_5 } from "../../feature-level.ts";
import { BulkRow } from "../bulk-row.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { KeyContext, WriteContext } from "../command.ts";
import { chargeDeadlines, type ElementKind } from "../element-expiry/element-kind.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey, findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { reportElementRemoval } from "../removal-events.ts";

const key = new ArgumentRange();
const row = new BulkRow();

/** The set at key argument `index`, which is empty if the key is missing. Returns null after a WRONGTYPE reply. */
export function openSetToRead(context: KeyContext, index: number): SetReader | null {
  const ref = findOfTypeToRead(context, index, ValueType.Set);
  return ref === OTHER_TYPE ? null : context.keyspace.sets.open(ref, context.nowMs);
}

/** Directs the changes of `keyspace.sets` to the set at argument 1, which is created on demand. Returns false after a WRONGTYPE reply. */
export function openSetToWrite(context: WriteContext, setsDeadlines = false): boolean {
  const ref = findOfType(context, 1, ValueType.Set);
  if (ref === OTHER_TYPE) return false;
  if (setsDeadlines || context.keyspace.deadlines.areIn(ref))
    chargeDeadlines(context, 1, context.argv.count - 2, setsDeadlines);
  editSet(context, 1, ref);
  return true;
}

/** Like `openSetToWrite`, for a command that removes up to `count` members by rank. Expired members would make each rank expensive. */
export function openSetToPop(context: WriteContext, count: number): SetReader | null {
  const { sets, deadlines } = context.keyspace;
  let ref = findOfType(context, 1, ValueType.Set);
  if (ref === OTHER_TYPE) return null;
  if (deadlines.areIn(ref)) {
    const visible = sets.open(ref, context.nowMs).length;
    chargeDeadlines(context, 1, Math.min(count, visible) + deadlines.expiredIn(ref, context.nowMs));
  }
  while (editSet(context, 1, ref)) ref = findKey(context, 1);
  return sets.edited;
}

/** `ref` is the set at key argument `index`, or 0. Returns whether expired members were removed. */
export function editSet(context: WriteContext, index: number, ref: EntryRef): boolean {
  const { sets } = context.keyspace;
  if (!sets.edit(key.set(context.argv, index), ref, context.nowMs)) return false;
  reportElementRemoval(context, index, KeyEvent.Set, "sexpired", sets.isMissing);
  return true;
}

export const SET_MEMBERS: ElementKind = {
  facts: { group: "set", since: "8.12.0", needsLevel: LEVEL_0_5 },
  letter: "s",
  noun: "member",
  keyword: "MEMBERS",
  events: KeyEvent.Set,
  removalEvent: "srem",
  openToRead(context) {
    const set = openSetToRead(context, 1);
    return (
      set && {
        find: (bytes, start, end) => set.has(bytes, start, end),
        get deadlineMs() {
          return set.deadlineMs;
        },
      }
    );
  },
  openToWrite: (context) => (openSetToWrite(context, true) ? context.keyspace.sets : null),
};

export function replyMembers({ reply }: KeyContext, set: SetReader): void {
  reply.set(set.length);
  row.begin(reply);
  while (set.next()) row.add(set.buffer, set.start, set.end);
  row.end();
}
