import type { EntryRef } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";

/** Answers with the score of the member that is argument `index`, if it is there. `ref` may be 0. */
export function replyScore(
  { argv, keyspace, reply }: KeyContext,
  ref: EntryRef,
  index: number,
): void {
  const score =
    ref === 0
      ? NaN
      : keyspace.sortedSets.find(ref, argv.buffer, argv.starts[index], argv.ends[index]);
  if (Number.isNaN(score)) reply.nullBulk();
  else reply.double(score);
}
