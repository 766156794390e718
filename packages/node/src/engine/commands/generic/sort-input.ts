/** What SORT sorts: the elements of a list, the members of a set or sorted set. */
import { ValueType, type EntryRef } from "@ferrite/storage";
import { ByteStrings } from "../algorithms/byte-strings.ts";
import type { KeyContext } from "../command.ts";

export function isSortable(type: ValueType): boolean {
  return type === ValueType.List || type === ValueType.Set || type === ValueType.SortedSet;
}

/** All of them, in the order in which they lie; none for `ref` 0. */
export function readSortInput({ keyspace }: KeyContext, ref: EntryRef): ByteStrings {
  const elements = new ByteStrings();
  if (ref === 0) return elements;
  const { lists, sets, sortedSets } = keyspace;
  const type = keyspace.type(ref);
  const add = elements.add.bind(elements);
  if (type === ValueType.List) {
    lists.read(ref, 0, lists.length(ref), { bulkRange: add });
  } else if (type === ValueType.Set) {
    for (const set = sets.open(ref); set.next();) add(set.buffer, set.start, set.end);
  } else {
    const walk = sortedSets.walk(ref, 0, sortedSets.length(ref), false);
    while (walk.next()) add(walk.buffer, walk.start, walk.end);
  }
  return elements;
}
