import { ValueType, type EntryRef } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { INT64_MAX } from "../arguments/integer.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { drawRanks, randomRank, readRandomCount } from "../random-ranks.ts";
import { memberForm, replyMember, replyMembers } from "./member-reply.ts";
import { drawCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** ZRANDMEMBER key [count [WITHSCORES]] */
export const zrandmember: ReadCommand = {
  kind: "read",
  name: "zrandmember",
  summary: "Returns random members of a sorted set",
  differs: "a count below -1,048,576 is rejected to limit the size of the reply",
  complexity: "O(N) where N is the number of members returned",
  since: "6.2.0",
  group: "sorted-set",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "sortedset", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    {
      name: "options",
      type: "block",
      flags: ["optional"],
      arguments: [
        { name: "count", type: "integer" },
        { name: "withscores", type: "pure-token", token: "WITHSCORES", flags: ["optional"] },
      ],
    },
  ],
  tips: ["nondeterministic_output"],
  cost: drawCost,
  run: runZrandmember,
};

function runZrandmember(context: KeyContext): void {
  const { argv, keyspace, reply } = context;
  const { sortedSets } = keyspace;
  if (argv.count > 2) {
    replyRandomMembers(context);
    return;
  }
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  if (ref === 0) {
    reply.nullBulk();
    return;
  }
  const rank = randomRank(context, sortedSets.length(ref));
  replyMember(reply, sortedSets.walk(ref, rank, 1, false), "alone");
}

function replyRandomMembers(context: KeyContext): void {
  const { argv, reply } = context;
  const count = readRandomCount(context, 2);
  if (count === null) return;
  const withScores = argv.count === 4 && argv.isWord(3, "WITHSCORES");
  if (argv.count > 3 && !withScores) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  if (withScores && (count > INT64_MAX / 2n || count < -INT64_MAX / 2n)) {
    reply.error("ERR value is out of range");
    return;
  }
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
    // All of them, the highest first, as Redis does it.
    const walk = sortedSets.walk(ref, length - 1, length, true);
    replyMembers(reply, { walk, count: length }, form);
    return;
  }
  reply.array(Math.abs(count) * (form === "flat" ? 2 : 1));
  drawRanks(context, { count, length }, (rank) => {
    replyMember(reply, sortedSets.walk(ref, rank, 1, false), form);
  });
}
