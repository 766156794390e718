import { ValueType } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { positionOf, type Position } from "./cells.ts";

/** Answers with an array of what `reply` says to the position of each member named, null where there is none. */
export function forEachPosition(
  context: KeyContext,
  reply: (position: Position | null) => void,
): void {
  const { argv, keyspace } = context;
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  context.reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) {
    const score =
      ref === 0
        ? NaN
        : keyspace.sortedSets.find(ref, argv.buffer, argv.starts[index], argv.ends[index]);
    reply(Number.isNaN(score) ? null : positionOf(score));
  }
}
