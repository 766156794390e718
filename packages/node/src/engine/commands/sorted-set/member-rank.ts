import { ValueType } from "@ferrite/storage";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";

/** ZRANK and ZREVRANK. What stands in the place of WITHSCORE is one word too many, as before there was that. */
export function replyRank(context: KeyContext, command: ReadCommand): void {
  const { argv, keyspace, reply } = context;
  const { sortedSets } = keyspace;
  const withScore = argv.count === 4 && argv.isWord(3, "WITHSCORE");
  if (argv.count > 3 && !withScore) return reply.error(wrongArityText(command));
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  const score = ref === 0 ? NaN : sortedSets.find(ref, argv.buffer, argv.starts[2], argv.ends[2]);
  if (Number.isNaN(score)) return withScore ? reply.nullArray() : reply.nullBulk();
  if (withScore) reply.array(2);
  const rank = sortedSets.rankOfFound(ref);
  reply.integer(command.name === "zrank" ? rank : sortedSets.length(ref) - 1 - rank);
  if (withScore) reply.double(score);
}
