/** The commands that read the members of a sorted set, their scores and their ranks. */
import { ValueType, type EntryRef } from "@ferrite/storage";
import { integerRange, textRange } from "../arguments/argument-range.ts";
import { formatDouble, formatScore } from "../../resp/double.ts";
import { INT64_MAX } from "../arguments/integer.ts";
import { scanCollection, COLLECTION_SCAN } from "../collection-scan.ts";
import { keyAt, read, type SharedFacts } from "../builders.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { basicCost, drawCost, seekCost } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { drawRanks, randomRank, readRandomCount } from "../random-ranks.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { memberForm, replyMember, replyMembers } from "./member-reply.ts";
import { hasRedis88Texts } from "../../replay/level-rules.ts";

/** ZRANK and ZREVRANK. */
function replyRank(context: KeyContext, command: ReadCommand): void {
  const { argv, keyspace, reply } = context;
  const { sortedSets } = keyspace;
  const withScore = argv.count === 4 && argv.isWord(3, "WITHSCORE");
  if (argv.count > 3 && !withScore) {
    const isUnknownOption = argv.count === 4 && hasRedis88Texts(context.featureLevel);
    return reply.error(isUnknownOption ? SYNTAX_ERROR : wrongArityText(command));
  }
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  const score = ref === 0 ? NaN : sortedSets.find(ref, argv.buffer, argv.starts[2], argv.ends[2]);
  if (Number.isNaN(score)) return withScore ? reply.nullArray() : reply.nullBulk();
  if (withScore) reply.array(2);
  const rank = sortedSets.rankOfFound(ref);
  reply.integer(command.name === "zrank" ? rank : sortedSets.length(ref) - 1 - rank);
  if (withScore) reply.double(score);
}

/** Replies with the score of the member in argument `index`, or with null. `ref` may be 0. */
function replyScore({ argv, keyspace, reply }: KeyContext, ref: EntryRef, index: number): void {
  const score =
    ref === 0
      ? NaN
      : keyspace.sortedSets.find(ref, argv.buffer, argv.starts[index], argv.ends[index]);
  if (Number.isNaN(score)) reply.nullBulk();
  else reply.double(score);
}

export const zcard: ReadCommand = read("zcard", "sorted-set", {
  summary: "Returns the number of members of a sorted set",
  since: "1.2.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RO")],
  syntax: "key",
  cost: basicCost,
  run(context) {
    const { keyspace, reply } = context;
    const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
    if (ref !== OTHER_TYPE) reply.integer(ref === 0 ? 0 : keyspace.sortedSets.length(ref));
  },
});

export const zscore: ReadCommand = read("zscore", "sorted-set", {
  summary: "Returns the score of a member",
  since: "1.2.0",
  flags: ["fast"],
  syntax: "key member",
  cost: seekCost,
  run(context) {
    const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
    if (ref !== OTHER_TYPE) replyScore(context, ref, 2);
  },
});

export const zmscore: ReadCommand = read("zmscore", "sorted-set", {
  summary: "Returns the scores of several members",
  complexity: "O(N) where N is the number of members given",
  since: "6.2.0",
  flags: ["fast"],
  syntax: "key member...",
  cost: seekCost,
  run(context) {
    const { argv, reply } = context;
    const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
    if (ref === OTHER_TYPE) return;
    reply.array(argv.count - 2);
    for (let index = 2; index < argv.count; index++) replyScore(context, ref, index);
  },
});

const RANK = {
  group: "sorted-set",
  complexity: "O(log(N))",
  since: "2.0.0",
  flags: ["fast"],
  syntax: "key member [WITHSCORE]",
  history: [["7.2.0", "`WITHSCORE`."]],
  cost: seekCost,
} satisfies SharedFacts;

export const zrank: ReadCommand = read("zrank", RANK, {
  summary: "Returns the rank of a member, by ascending score",
  run: (context) => replyRank(context, zrank),
});

export const zrevrank: ReadCommand = read("zrevrank", RANK, {
  summary: "Returns the rank of a member, by descending score",
  run: (context) => replyRank(context, zrevrank),
});

export const zscan: ReadCommand = read("zscan", "sorted-set", {
  summary: "Iterates over the members and scores of a sorted set with a cursor",
  ...COLLECTION_SCAN,
  complexity: "O(1) per call, O(N) for the whole sorted set",
  run(context) {
    const { sortedSets } = context.keyspace;
    scanCollection(context, ValueType.SortedSet, (ref, { cursor, count }, add) => {
      const packedText = context.olderRedis?.hasLongDoubles ? olderPackedScore : formatScore;
      const textOf = sortedSets.isPacked(ref) ? packedText : formatDouble;
      return sortedSets.scan(ref, cursor, count, (buffer, start, end, score) =>
        add(
          buffer,
          start,
          end,
          Number.isSafeInteger(score) ? integerRange(score) : textRange(textOf(score)),
        ),
      );
    });
  },
});

/** Redis 7.0 stores the integral scores of small sorted sets as 64-bit integers, so ZSCAN prints them without an exponent. */
function olderPackedScore(score: number): string {
  const isWhole = Number.isInteger(score) && Math.abs(score) <= 2 ** 62;
  return isWhole ? BigInt(score).toString() : formatDouble(score);
}

export const zrandmember: ReadCommand = read("zrandmember", "sorted-set", {
  summary: "Returns random members of a sorted set",
  differs: "a count below -1,048,576 is rejected to limit the size of the reply",
  complexity: "O(N) where N is the number of members returned",
  since: "6.2.0",
  syntax: "key [options: count:integer [WITHSCORES]]",
  tips: ["nondeterministic_output"],
  cost: drawCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const { sortedSets } = keyspace;
    if (argv.count > 2) return replyRandomMembers(context);
    const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
    if (ref === OTHER_TYPE) return;
    if (ref === 0) return reply.nullBulk();
    const rank = randomRank(context, sortedSets.length(ref));
    replyMember(reply, sortedSets.walk(ref, rank, 1, false), "alone");
  },
});

function replyRandomMembers(context: KeyContext): void {
  const { argv, reply } = context;
  const count = readRandomCount(context, 2);
  if (count === null) return;
  const withScores = argv.count === 4 && argv.isWord(3, "WITHSCORES");
  if (argv.count > 3 && !withScores) return reply.error(SYNTAX_ERROR);
  if (withScores && (count > INT64_MAX / 2n || count < -INT64_MAX / 2n))
    return reply.error("ERR value is out of range");
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  if (ref === 0 || count === 0) reply.array(0);
  else replyDrawn(context, ref, { count: Number(count), withScores });
}

function replyDrawn(
  context: KeyContext,
  ref: EntryRef,
  { count, withScores }: { readonly count: number; readonly withScores: boolean },
): void {
  const { reply } = context;
  const { sortedSets } = context.keyspace;
  const form = memberForm(reply, withScores);
  const length = sortedSets.length(ref);
  if (count >= length) {
    // Return all members in descending order, as Redis does.
    const walk = sortedSets.walk(ref, length - 1, length, true);
    replyMembers(reply, { walk, count: length }, form);
    return;
  }
  reply.array(Math.abs(count) * (form === "flat" ? 2 : 1));
  drawRanks(context, { count, length }, (rank) => {
    replyMember(reply, sortedSets.walk(ref, rank, 1, false), form);
  });
}
