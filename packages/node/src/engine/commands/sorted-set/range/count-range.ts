import { ValueType } from "@ferrite/storage";
import type { KeyContext } from "../../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../../lookup.ts";
import type { FindRange } from "./range-bounds.ts";

/** Counts the members of a range, or answers with the error text that its bounds have led to. */
export function countRange(context: KeyContext, find: FindRange | string): void {
  const { keyspace, reply } = context;
  if (typeof find === "string") {
    reply.error(find);
    return;
  }
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  const { from, to } = ref === 0 ? { from: 0, to: 0 } : find(keyspace, ref, false);
  reply.integer(Math.max(to - from, 0));
}
