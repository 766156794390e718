/** How the commands on cuckoo filters find theirs, and what they answer when there is none. */
import { ValueType } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { findKeyToRead, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { CuckooFilter } from "./cuckoo-filter.ts";

export const NOT_FOUND = "ERR not found";

/** For a read that wants one; null after an answer. */
export function requireFilter(context: KeyContext): CuckooFilter | null {
  const ref = findOfTypeToRead(context, 1, ValueType.Cuckoo);
  if (ref === 0) context.reply.error(NOT_FOUND);
  return ref === 0 || ref === OTHER_TYPE ? null : CuckooFilter.at(context.keyspace, ref);
}

/** For those to which everything else is an empty filter. */
export function findFilter(context: KeyContext): CuckooFilter | null {
  const ref = findKeyToRead(context, 1);
  const isFilter = ref !== 0 && context.keyspace.type(ref) === ValueType.Cuckoo;
  return isFilter ? CuckooFilter.at(context.keyspace, ref) : null;
}
