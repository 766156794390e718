import { ValueType } from "@ferrite/storage";
import type { WriteContext } from "../../command.ts";
import { KeyEvent } from "../../key-event.ts";
import { findOfType, OTHER_TYPE } from "../../lookup.ts";
import { tellRemoval } from "../../removal-events.ts";
import type { FindRange } from "./range-bounds.ts";

/**
 * Removes the members of a range, which Redis calls `event`; or answers with the error text that its bounds have led to.
 */
export function removeRange(context: WriteContext, find: FindRange | string, event: string): void {
  const { keyspace, reply } = context;
  if (typeof find === "string") {
    reply.error(find);
    return;
  }
  const ref = findOfType(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  const range = ref === 0 ? { from: 0, to: 0 } : find(keyspace, ref, false);
  if (range.to > range.from) {
    const left = keyspace.sortedSets.removeRange(ref, range);
    tellRemoval(context, 1, KeyEvent.SortedSet, event, left === 0);
  }
  reply.integer(Math.max(range.to - range.from, 0));
}
