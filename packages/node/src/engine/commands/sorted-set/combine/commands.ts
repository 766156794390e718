/** The union, intersection and difference of sorted sets. */
import { combinationCost } from "../../combination-costs.ts";
import { countedKeys, keyAt, read, write, type SharedFacts } from "../../builders.ts";
import type { ReadCommand, WriteCommand, KeyContext, WriteContext } from "../../command.ts";
import {
  readCombination,
  zeroForNaN,
  type CombinationRequest,
  type WeightedSource,
} from "./combination-request.ts";
import type { ByteRange, MemberList } from "@ferrite/storage";
import { memberForm } from "../member-reply.ts";
import { storeMembers } from "../store-members.ts";

// Union, intersection and difference of sorted sets. Floating-point sums depend on their order, so scores are added
// from the smallest source to the largest, as in Redis.

/** Receives members with their scores, in no particular order. */
type Take = (member: ByteRange, score: number) => void;
/** May pass a member once per source. The receiver aggregates its scores in that order. */
type Combine = (request: CombinationRequest, take: Take) => void;

function unite({ sources, ignoresScores }: CombinationRequest, take: Take): void {
  for (const { source, weight } of bySize(sources)) {
    while (source.next())
      take(source.member, ignoresScores ? weight : zeroForNaN(source.score * weight));
  }
}

function intersect(request: CombinationRequest, take: Take): void {
  const { sources, aggregate, ignoresScores, limit } = request;
  const [{ source: smallest, weight }, ...others] = bySize(sources);
  let left = limit > 0 ? limit : Infinity;
  while (left > 0 && smallest.next()) {
    let score = ignoresScores ? weight : zeroForNaN(smallest.score * weight);
    const isCommon = others.every((other) => {
      const there = other.source.scoreOfThat(smallest);
      if (Number.isNaN(there)) return false;
      score = aggregate(score, ignoresScores ? other.weight : there * other.weight);
      return true;
    });
    if (!isCommon) continue;
    take(smallest.member, score);
    left -= 1;
  }
}

function subtract({ sources }: CombinationRequest, take: Take): void {
  const [{ source: first }, ...others] = sources;
  while (first.next()) {
    const isAlone = others.every(({ source }) => Number.isNaN(source.scoreOfThat(first)));
    if (isAlone) take(first.member, first.score);
  }
}

function bySize(sources: readonly WeightedSource[]): readonly WeightedSource[] {
  return sources.toSorted((left, right) => left.source.length - right.source.length);
}

/** ZUNION, ZINTER and ZDIFF. */
function replyCombination(
  context: KeyContext,
  name: "zunion" | "zinter" | "zdiff",
  combine: Combine,
): void {
  const { reply } = context;
  const form = { hasWeights: name !== "zdiff", hasScores: true, hasLimit: false };
  const request = readCombination(context, 1, name, form);
  if (request === null) return;
  const members = inOrder(context, request, combine);
  const memberShape = memberForm(reply, request.withScores);
  reply.array(memberShape === "flat" ? members.count * 2 : members.count);
  for (let place = 0; place < members.count; place++) {
    const { buffer, start, end, score } = members.seek(place);
    if (memberShape === "pairs") reply.array(2);
    reply.bulkRange(buffer, start, end);
    if (memberShape !== "alone") reply.double(score);
  }
}

/** ZUNIONSTORE, ZINTERSTORE and ZDIFFSTORE. */
function storeCombination(
  context: WriteContext,
  name: "zunionstore" | "zinterstore" | "zdiffstore",
  combine: Combine,
): void {
  const form = { hasWeights: name !== "zdiffstore", hasScores: false, hasLimit: false };
  const request = readCombination(context, 2, name, form);
  if (request === null) return;
  storeMembers(context, 1, name, inOrder(context, request, combine));
}

function inOrder(context: KeyContext, request: CombinationRequest, combine: Combine): MemberList {
  const { sources } = request;
  const expected =
    combine === unite ? sources.reduce((most, { source }) => Math.max(most, source.length), 0) : 0;
  const members = context.keyspace.sets.memberList(expected);
  combine(request, (member, score) => members.add(member, score, request.aggregate));
  members.sortByScore();
  return members;
}

const HISTORY = [["8.8.0", "Added the `COUNT` aggregate."]] as const;

const AGGREGATE = "[AGGREGATE <aggregate: SUM | MIN | MAX | COUNT@8.8.0>]";

const WEIGHTED = {
  group: "sorted-set",
  since: "6.2.0",
  flags: ["movablekeys"],
  keySpecs: [countedKeys(1, "RO", "access")],
  syntax: `numkeys:integer key... [WEIGHTS weight:integer...] ${AGGREGATE} [WITHSCORES]`,
  history: HISTORY,
} satisfies SharedFacts;

export const zunion: ReadCommand = read("zunion", WEIGHTED, {
  summary: "Returns the union of sorted sets",
  complexity: "O(N)+O(M*log(M)) for N members in all sorted sets, M in the result",
  cost: combinationCost("union", "sorted"),
  run: (context) => replyCombination(context, "zunion", unite),
});

const STORED_WEIGHTED = {
  group: "sorted-set",
  since: "2.0.0",
  flags: ["denyoom", "movablekeys"],
  keySpecs: [keyAt(1, "OW", "update"), countedKeys(2, "RO", "access")],
  syntax: `destination:key numkeys:integer key... [WEIGHTS weight:integer...] ${AGGREGATE}`,
  history: HISTORY,
  grows: "byCopies",
} satisfies SharedFacts;

export const zunionstore: WriteCommand = write("zunionstore", STORED_WEIGHTED, {
  summary: "Stores the union of sorted sets",
  complexity: "O(N)+O(M log(M)): N members in all sorted sets, M in the result",
  cost: combinationCost("union", "storedSorted"),
  run: (context) => storeCombination(context, "zunionstore", unite),
});

export const zinter: ReadCommand = read("zinter", WEIGHTED, {
  summary: "Returns the intersection of sorted sets",
  complexity:
    "O(N*K)+O(M*log(M)) in the worst case: K sorted sets, the smallest with N members, and M in " +
    "the result",
  cost: combinationCost("intersection", "sorted"),
  run: (context) => replyCombination(context, "zinter", intersect),
});

export const zinterstore: WriteCommand = write("zinterstore", STORED_WEIGHTED, {
  summary: "Stores the intersection of sorted sets",
  complexity:
    "O(N*K)+O(M*log(M)) in the worst case: K sorted sets, the smallest with N members, and M in " +
    "the result",
  cost: combinationCost("intersection", "storedSorted"),
  run: (context) => storeCombination(context, "zinterstore", intersect),
});

export const zintercard: ReadCommand = read("zintercard", "sorted-set", {
  summary: "Returns the size of the intersection of sorted sets, up to a limit",
  complexity: "O(N*K) in the worst case: K sorted sets, the smallest with N members",
  since: "7.0.0",
  flags: ["movablekeys"],
  keySpecs: [countedKeys(1, "RO", "access")],
  syntax: "numkeys:integer key... [LIMIT limit:integer]",
  cost: combinationCost("intersection", "count"),
  run(context) {
    const form = { hasWeights: false, hasScores: false, hasLimit: true };
    const request = readCombination(context, 1, "zintercard", form);
    if (request === null) return;
    let count = 0;
    intersect(request, () => count++);
    context.reply.integer(count);
  },
});

export const zdiff: ReadCommand = read("zdiff", "sorted-set", {
  summary: "Returns the difference of sorted sets",
  complexity:
    "O(L + (N-K)log(N)) in the worst case: L members in all sorted sets, N in the first, K in " +
    "the result",
  since: "6.2.0",
  flags: ["movablekeys"],
  keySpecs: [countedKeys(1, "RO", "access")],
  syntax: "numkeys:integer key... [WITHSCORES]",
  cost: combinationCost("difference", "sorted"),
  run: (context) => replyCombination(context, "zdiff", subtract),
});

export const zdiffstore: WriteCommand = write("zdiffstore", "sorted-set", {
  summary: "Stores the difference of sorted sets",
  complexity:
    "O(L + (N-K)log(N)) in the worst case: L members in all sorted sets, N in the first, K in " +
    "the result",
  since: "6.2.0",
  flags: ["denyoom", "movablekeys"],
  keySpecs: [keyAt(1, "OW", "update"), countedKeys(2, "RO", "access")],
  syntax: "destination:key numkeys:integer key...",
  grows: "byCopies",
  cost: combinationCost("difference", "storedSorted"),
  run: (context) => storeCombination(context, "zdiffstore", subtract),
});
