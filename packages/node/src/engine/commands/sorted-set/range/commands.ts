/** The commands that read, count, store or remove a range of a sorted set. */
import { ValueType } from "@ferrite/storage";
import { addResult } from "../../combination-costs.ts";
import { SEEK_NS, seekCost } from "../../costs.ts";
import type { Cost, Estimate } from "../../views/budget-view.ts";
import {
  parseRangeRequest,
  walkRange,
  parseNames,
  parseRanks,
  parseScores,
  type RangeForm,
  type FindRange,
} from "./range-request.ts";
import { keyAt, read, write, LIMIT_OPTION, type SharedFacts } from "../../builders.ts";
import type { KeyContext, ReadCommand, WriteCommand, WriteContext } from "../../command.ts";
import { KeyEvent } from "../../key-event.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../../lookup.ts";
import { reportElementRemoval } from "../../removal-events.ts";
import { storeMembers } from "../store-members.ts";
import { memberForm, replyMembers } from "../member-reply.ts";

/** The cost of replying with one member and its score. */
const MEMBER_NS = 400;

/** Returns null if the request is malformed or its key is not a sorted set. */
function rangeOf(
  estimate: Estimate,
  key: number,
  form: RangeForm,
): ReturnType<typeof walkRange> | null {
  const request = parseRangeRequest(estimate.argv, key, form);
  const ref = estimate.find(key, ValueType.SortedSet);
  return typeof request === "string" || ref === 0
    ? null
    : walkRange(estimate.keyspace, ref, request);
}

function rangeCost(form: RangeForm, nsEach: number = MEMBER_NS): Cost {
  return (estimate) =>
    estimate.workFor(estimate.length(1), nsEach, () => rangeOf(estimate, 1, form)?.count ?? 0);
}

function rangeRemovalCost(form: RangeForm): Cost {
  return rangeCost(form, SEEK_NS);
}

const rangeStoreCost: Cost = (estimate) => {
  const range = rangeOf(estimate, 2, { isStored: true });
  if (range === null) return;
  const { walk, count: elements } = range;
  // A large sorted set holds each member and its score twice.
  let bytes = elements * 24;
  while (walk.next()) bytes += 2 * (walk.end - walk.start);
  addResult(estimate, "storedSorted", { elements, bytes });
};

/** Replies with the size of a range. If `find` is a string, it is the error from parsing the bounds. */
function countRange(context: KeyContext, find: FindRange | string): void {
  const { keyspace, reply } = context;
  if (typeof find === "string") return reply.error(find);
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  const { from, to } = ref === 0 ? { from: 0, to: 0 } : find(keyspace, ref, false);
  reply.integer(Math.max(to - from, 0));
}

/** Removes a range and emits the keyspace event `event`. If `find` is a string, it is the error from parsing the bounds. */
function removeRange(context: WriteContext, find: FindRange | string, event: string): void {
  const { keyspace, reply } = context;
  if (typeof find === "string") return reply.error(find);
  const ref = findOfType(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  const range = ref === 0 ? { from: 0, to: 0 } : find(keyspace, ref, false);
  if (range.to > range.from) {
    const left = keyspace.sortedSets.removeRange(ref, range);
    // A range of names is undefined among different scores, so replicas get the ranks.
    const { argv, effects } = context;
    effects?.add(["ZREMRANGEBYRANK", argv.bytes(1), String(range.from), String(range.to - 1)]);
    reportElementRemoval(context, 1, KeyEvent.SortedSet, event, left === 0);
  }
  reply.integer(Math.max(range.to - range.from, 0));
}

export const zcount: ReadCommand = read("zcount", "sorted-set", {
  summary: "Returns the number of members whose scores are within a range",
  complexity: "O(log(N)) where N is the number of members of the sorted set",
  since: "2.0.0",
  flags: ["fast"],
  syntax: "key min:double max:double",
  cost: seekCost,
  run: (context) => countRange(context, parseScores(context.argv, 2, 3)),
});

export const zlexcount: ReadCommand = read("zlexcount", "sorted-set", {
  summary: "Returns the number of members of a sorted set within a lexicographical range",
  complexity: "O(log(N)) where N is the number of members of the sorted set",
  since: "2.8.9",
  flags: ["fast"],
  syntax: "key min max",
  cost: seekCost,
  run: (context) => countRange(context, parseNames(context.argv, 2, 3)),
});

export const zremrangebyrank: WriteCommand = write("zremrangebyrank", "sorted-set", {
  summary: "Removes the members between two indexes",
  complexity: "O(log(N)+M) for M members out of N",
  since: "2.0.0",
  keySpecs: [keyAt(1, "RW", "delete")],
  syntax: "key start:integer stop:integer",
  cost: rangeRemovalCost({ order: "rank" }),
  run: (context) => removeRange(context, parseRanks(context.argv, 2, 3), "zremrangebyrank"),
});

export const zremrangebyscore: WriteCommand = write("zremrangebyscore", "sorted-set", {
  summary: "Removes the members whose scores are within a range",
  complexity: "O(log(N)+M) for M members out of N",
  since: "1.2.0",
  keySpecs: [keyAt(1, "RW", "delete")],
  syntax: "key min:double max:double",
  cost: rangeRemovalCost({ order: "score" }),
  run: (context) => removeRange(context, parseScores(context.argv, 2, 3), "zremrangebyscore"),
});

export const zremrangebylex: WriteCommand = write("zremrangebylex", "sorted-set", {
  summary: "Removes the members within a lexicographical range",
  complexity: "O(log(N)+M) for M members out of N",
  since: "2.8.9",
  keySpecs: [keyAt(1, "RW", "delete")],
  syntax: "key min max",
  cost: rangeRemovalCost({ order: "name" }),
  run: (context) => removeRange(context, parseNames(context.argv, 2, 3), "zremrangebylex"),
});

export const zrange: ReadCommand = read("zrange", "sorted-set", {
  summary: "Returns a range of a sorted set by index, by score or in lexicographical order",
  complexity: "O(log(N)+M) for M members out of N",
  since: "1.2.0",
  syntax:
    `key start stop [sortby: BYSCORE | BYLEX]@6.2.0 [REV]@6.2.0 ${LIMIT_OPTION}@6.2.0 ` +
    "[WITHSCORES]",
  history: [["6.2.0", "Added the `BYSCORE`, `BYLEX`, `REV` and `LIMIT` options."]],
  ...reading({}),
});

export const zrangestore: WriteCommand = write("zrangestore", "sorted-set", {
  summary: "Stores a range of a sorted set in another key",
  complexity: "O(log(N)+M) for M members out of N",
  since: "6.2.0",
  flags: ["denyoom"],
  keySpecs: [keyAt(1, "OW", "update"), keyAt(2, "RO", "access")],
  syntax: `dst:key src:key min max [sortby: BYSCORE | BYLEX] [REV] ${LIMIT_OPTION}`,
  grows: "byCopies",
  cost: rangeStoreCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const request = parseRangeRequest(argv, 2, { isStored: true });
    if (typeof request === "string") return reply.error(request);
    const ref = findOfTypeToRead(context, 2, ValueType.SortedSet);
    if (ref === OTHER_TYPE) return;
    const { walk, count } =
      ref === 0 ? { walk: null, count: 0 } : walkRange(keyspace, ref, request);
    const members = keyspace.sets.memberList(count);
    while (walk?.next()) members.add(walk, walk.score);
    storeMembers(context, 1, "zrangestore", members);
  },
});

const OLDER_RANGE = {
  group: "sorted-set",
  complexity: "O(log(N)+M) for M members out of N",
  deprecatedSince: "6.2.0",
} satisfies SharedFacts;

export const zrangebyscore: ReadCommand = read("zrangebyscore", OLDER_RANGE, {
  summary: "Returns the members whose scores are within a range",
  since: "1.0.5",
  syntax: `key min:double max:double [WITHSCORES]@2.0.0 ${LIMIT_OPTION}`,
  history: [["2.0.0", "Added the `WITHSCORES` option."]],
  replacedBy: "`ZRANGE` with the `BYSCORE` argument",
  ...reading({ order: "score", isReverse: false }),
});

export const zrangebylex: ReadCommand = read("zrangebylex", OLDER_RANGE, {
  summary: "Returns the members within a lexicographical range",
  since: "2.8.9",
  syntax: `key min max ${LIMIT_OPTION}`,
  replacedBy: "`ZRANGE` with the `BYLEX` argument",
  ...reading({ order: "name", isReverse: false }),
});

export const zrevrange: ReadCommand = read("zrevrange", OLDER_RANGE, {
  summary: "Returns a range of a sorted set by index, from the highest score down",
  since: "1.2.0",
  syntax: "key start:integer stop:integer [WITHSCORES]",
  replacedBy: "`ZRANGE` with the `REV` argument",
  ...reading({ order: "rank", isReverse: true }),
});

export const zrevrangebyscore: ReadCommand = read("zrevrangebyscore", OLDER_RANGE, {
  summary: "Returns the members whose scores are within a range, from the highest down",
  since: "2.2.0",
  syntax: `key max:double min:double [WITHSCORES] ${LIMIT_OPTION}`,
  history: [["2.1.6", "Added exclusive ranges with `(`."]],
  replacedBy: "`ZRANGE` with the `REV` and `BYSCORE` arguments",
  ...reading({ order: "score", isReverse: true }),
});

export const zrevrangebylex: ReadCommand = read("zrevrangebylex", OLDER_RANGE, {
  summary: "Returns the members within a lexicographical range, from the last to the first",
  since: "2.8.9",
  syntax: `key max min ${LIMIT_OPTION}`,
  replacedBy: "`ZRANGE` with the `REV` and `BYLEX` arguments",
  ...reading({ order: "name", isReverse: true }),
});

/** ZRANGE and its older variants. */
function readRange(context: KeyContext, form: RangeForm): void {
  const { argv, keyspace, reply } = context;
  const request = parseRangeRequest(argv, 1, form);
  if (typeof request === "string") return reply.error(request);
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  if (ref === 0) return reply.array(0);
  const members = walkRange(keyspace, ref, request);
  replyMembers(reply, members, memberForm(reply, request.withScores));
}

function reading(form: RangeForm): Pick<ReadCommand, "cost" | "run"> {
  return { cost: rangeCost(form), run: (context) => readRange(context, form) };
}
