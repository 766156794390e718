/** The commands that read or store a range of a sorted set. */
import { ValueType } from "@ferrite/storage";
import { arg, block, KEY, keyAt, oneOf, optional, read, word, write } from "../../builders.ts";
import type { ReadCommand, WriteCommand, KeyContext } from "../../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../../lookup.ts";
import { storeMembers } from "../store-members.ts";
import { rangeCost, rangeStoreCost } from "./costs.ts";
import { parseRangeRequest, walkRange, type RangeForm } from "./range-request.ts";
import { memberForm, replyMembers } from "../member-reply.ts";

const ZRANGE_FORM: RangeForm = {};

/** ZRANGE key start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES] */
export const zrange: ReadCommand = read("zrange", "sorted-set", {
  summary: "Returns a range of a sorted set by index, by score or in lexicographical order",
  complexity: "O(log(N)+M) for M members out of N",
  since: "1.2.0",
  arity: -4,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    arg("start", "string"),
    arg("stop", "string"),
    { ...optional(oneOf("sortby", word("BYSCORE"), word("BYLEX"))), since: "6.2.0" },
    { ...optional(word("REV")), since: "6.2.0" },
    {
      ...optional(block("limit", arg("offset", "integer"), arg("count", "integer"))),
      token: "LIMIT",
      since: "6.2.0",
    },
    optional(word("WITHSCORES")),
  ],
  history: [["6.2.0", "Added the `BYSCORE`, `BYLEX`, `REV` and `LIMIT` options."]],
  cost: rangeCost(ZRANGE_FORM),
  run: (context) => readRange(context, ZRANGE_FORM),
});

/** ZRANGESTORE dst src min max [BYSCORE | BYLEX] [REV] [LIMIT offset count] */
export const zrangestore: WriteCommand = write("zrangestore", "sorted-set", {
  summary: "Stores a range of a sorted set in another key",
  complexity: "O(log(N)+M) for M members out of N",
  since: "6.2.0",
  arity: -5,
  flags: ["write", "denyoom"],
  keySpecs: [keyAt(1, "OW", "update"), keyAt(2, "RO", "access")],
  arguments: [
    { name: "dst", type: "key", keySpecIndex: 0 },
    { name: "src", type: "key", keySpecIndex: 1 },
    arg("min", "string"),
    arg("max", "string"),
    optional(oneOf("sortby", word("BYSCORE"), word("BYLEX"))),
    optional(word("REV")),
    {
      ...optional(block("limit", arg("offset", "integer"), arg("count", "integer"))),
      token: "LIMIT",
    },
  ],
  grows: "byCopies",
  cost: rangeStoreCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const request = parseRangeRequest(argv, 2, { isStored: true });
    if (typeof request === "string") {
      reply.error(request);
      return;
    }
    const ref = findOfTypeToRead(context, 2, ValueType.SortedSet);
    if (ref === OTHER_TYPE) return;
    const { walk, count } =
      ref === 0 ? { walk: null, count: 0 } : walkRange(keyspace, ref, request);
    const members = keyspace.sets.memberList(count);
    while (walk?.next()) members.add(walk, walk.score);
    storeMembers(context, 1, "zrangestore", members);
  },
});

const ZRANGEBYSCORE_FORM: RangeForm = { order: "score", isReverse: false };

/** ZRANGEBYSCORE key min max [WITHSCORES] [LIMIT offset count] */
export const zrangebyscore: ReadCommand = read("zrangebyscore", "sorted-set", {
  summary: "Returns the members whose scores are within a range",
  complexity: "O(log(N)+M) for M members out of N",
  since: "1.0.5",
  arity: -4,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    arg("min", "double"),
    arg("max", "double"),
    { ...optional(word("WITHSCORES")), since: "2.0.0" },
    {
      ...optional(block("limit", arg("offset", "integer"), arg("count", "integer"))),
      token: "LIMIT",
    },
  ],
  history: [["2.0.0", "Added the `WITHSCORES` option."]],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`ZRANGE` with the `BYSCORE` argument",
  cost: rangeCost(ZRANGEBYSCORE_FORM),
  run: (context) => readRange(context, ZRANGEBYSCORE_FORM),
});

const ZRANGEBYLEX_FORM: RangeForm = { order: "name", isReverse: false };

/** ZRANGEBYLEX key min max [LIMIT offset count] */
export const zrangebylex: ReadCommand = read("zrangebylex", "sorted-set", {
  summary: "Returns the members within a lexicographical range",
  complexity: "O(log(N)+M) for M members out of N",
  since: "2.8.9",
  arity: -4,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    arg("min", "string"),
    arg("max", "string"),
    {
      ...optional(block("limit", arg("offset", "integer"), arg("count", "integer"))),
      token: "LIMIT",
    },
  ],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`ZRANGE` with the `BYLEX` argument",
  cost: rangeCost(ZRANGEBYLEX_FORM),
  run: (context) => readRange(context, ZRANGEBYLEX_FORM),
});

const ZREVRANGE_FORM: RangeForm = { order: "rank", isReverse: true };

/** ZREVRANGE key start stop [WITHSCORES] */
export const zrevrange: ReadCommand = read("zrevrange", "sorted-set", {
  summary: "Returns a range of a sorted set by index, from the highest score down",
  complexity: "O(log(N)+M) for M members out of N",
  since: "1.2.0",
  arity: -4,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, arg("start", "integer"), arg("stop", "integer"), optional(word("WITHSCORES"))],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`ZRANGE` with the `REV` argument",
  cost: rangeCost(ZREVRANGE_FORM),
  run: (context) => readRange(context, ZREVRANGE_FORM),
});

const ZREVRANGEBYSCORE_FORM: RangeForm = { order: "score", isReverse: true };

/** ZREVRANGEBYSCORE key max min [WITHSCORES] [LIMIT offset count] */
export const zrevrangebyscore: ReadCommand = read("zrevrangebyscore", "sorted-set", {
  summary: "Returns the members whose scores are within a range, from the highest down",
  complexity: "O(log(N)+M) for M members out of N",
  since: "2.2.0",
  arity: -4,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    arg("max", "double"),
    arg("min", "double"),
    optional(word("WITHSCORES")),
    {
      ...optional(block("limit", arg("offset", "integer"), arg("count", "integer"))),
      token: "LIMIT",
    },
  ],
  history: [["2.1.6", "Added exclusive ranges with `(`."]],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`ZRANGE` with the `REV` and `BYSCORE` arguments",
  cost: rangeCost(ZREVRANGEBYSCORE_FORM),
  run: (context) => readRange(context, ZREVRANGEBYSCORE_FORM),
});

const ZREVRANGEBYLEX_FORM: RangeForm = { order: "name", isReverse: true };

/** ZREVRANGEBYLEX key max min [LIMIT offset count] */
export const zrevrangebylex: ReadCommand = read("zrevrangebylex", "sorted-set", {
  summary: "Returns the members within a lexicographical range, from the last to the first",
  complexity: "O(log(N)+M) for M members out of N",
  since: "2.8.9",
  arity: -4,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    arg("max", "string"),
    arg("min", "string"),
    {
      ...optional(block("limit", arg("offset", "integer"), arg("count", "integer"))),
      token: "LIMIT",
    },
  ],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`ZRANGE` with the `REV` and `BYLEX` arguments",
  cost: rangeCost(ZREVRANGEBYLEX_FORM),
  run: (context) => readRange(context, ZREVRANGEBYLEX_FORM),
});

/** ZRANGE and its older variants. */
function readRange(context: KeyContext, form: RangeForm): void {
  const { argv, keyspace, reply } = context;
  const request = parseRangeRequest(argv, 1, form);
  if (typeof request === "string") {
    reply.error(request);
    return;
  }
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  if (ref === 0) {
    reply.array(0);
    return;
  }
  const members = walkRange(keyspace, ref, request);
  replyMembers(reply, members, memberForm(reply, request.withScores));
}
