/** How the commands on the most frequent items find theirs, and what they answer. */
import { ValueType } from "@ferrite/storage";
import type { KeyContext, WriteContext } from "../command.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { TOO_LARGE } from "../sketch/sketch-value.ts";
import { TopK } from "./top-k.ts";

/** Null after an answer. */
export function requireTopK(
  context: KeyContext,
  find: typeof findOfType = findOfTypeToRead,
): TopK | null {
  const ref = find(context, 1, ValueType.TopK);
  if (ref === 0) context.reply.error("TopK: key does not exist");
  return ref === 0 || ref === OTHER_TYPE ? null : TopK.at(context.keyspace, ref);
}

export function requireTopKToChange(context: KeyContext): TopK | null {
  return requireTopK(context, findOfType);
}

/** Counts the item that is argument `index`, and answers with the one that had to go for it. */
export function countItem(
  context: WriteContext,
  topK: TopK,
  index: number,
  increment: number,
): void {
  const { argv, reply } = context;
  if (!topK.hasRoomFor(argv.length(index))) {
    reply.error(`TopK: the item is too long: ${TOO_LARGE}`);
    return;
  }
  const expelled = topK.add(argv.bytes(index), increment, context);
  if (expelled === null) reply.nullBulk();
  else reply.bulk(expelled);
}
