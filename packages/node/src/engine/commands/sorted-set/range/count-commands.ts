/** The commands that count or remove a range of a sorted set. */
import { ValueType } from "@ferrite/storage";
import { arg, KEY, keyAt, read, write } from "../../builders.ts";
import type { KeyContext, ReadCommand, WriteCommand, WriteContext } from "../../command.ts";
import { seekCost } from "../../costs.ts";
import { KeyEvent } from "../../key-event.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../../lookup.ts";
import { reportElementRemoval } from "../../removal-events.ts";
import { rangeRemovalCost } from "./costs.ts";
import { parseNames, parseRanks, parseScores, type FindRange } from "./range-bounds.ts";

/** Replies with the size of a range. If `find` is a string, it is the error from parsing the bounds. */
function countRange(context: KeyContext, find: FindRange | string): void {
  const { keyspace, reply } = context;
  if (typeof find === "string") {
    reply.error(find);
    return;
  }
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  const { from, to } = ref === 0 ? { from: 0, to: 0 } : find(keyspace, ref, false);
  reply.integer(Math.max(to - from, 0));
}

/** Removes a range and emits the keyspace event `event`. If `find` is a string, it is the error from parsing the bounds. */
function removeRange(context: WriteContext, find: FindRange | string, event: string): void {
  const { keyspace, reply } = context;
  if (typeof find === "string") {
    reply.error(find);
    return;
  }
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

/** ZCOUNT key min max */
export const zcount: ReadCommand = read("zcount", "sorted-set", {
  summary: "Returns the number of members whose scores are within a range",
  complexity: "O(log(N)) where N is the number of members of the sorted set",
  since: "2.0.0",
  arity: 4,
  flags: ["readonly", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, arg("min", "double"), arg("max", "double")],
  cost: seekCost,
  run: (context) => countRange(context, parseScores(context.argv, 2, 3)),
});

/** ZLEXCOUNT key min max */
export const zlexcount: ReadCommand = read("zlexcount", "sorted-set", {
  summary: "Returns the number of members of a sorted set within a lexicographical range",
  complexity: "O(log(N)) where N is the number of members of the sorted set",
  since: "2.8.9",
  arity: 4,
  flags: ["readonly", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, arg("min", "string"), arg("max", "string")],
  cost: seekCost,
  run: (context) => countRange(context, parseNames(context.argv, 2, 3)),
});

/** ZREMRANGEBYRANK key start stop */
export const zremrangebyrank: WriteCommand = write("zremrangebyrank", "sorted-set", {
  summary: "Removes the members between two indexes",
  complexity: "O(log(N)+M) for M members out of N",
  since: "2.0.0",
  arity: 4,
  flags: ["write"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, arg("start", "integer"), arg("stop", "integer")],
  cost: rangeRemovalCost({ order: "rank" }),
  run: (context) => removeRange(context, parseRanks(context.argv, 2, 3), "zremrangebyrank"),
});

/** ZREMRANGEBYSCORE key min max */
export const zremrangebyscore: WriteCommand = write("zremrangebyscore", "sorted-set", {
  summary: "Removes the members whose scores are within a range",
  complexity: "O(log(N)+M) for M members out of N",
  since: "1.2.0",
  arity: 4,
  flags: ["write"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, arg("min", "double"), arg("max", "double")],
  cost: rangeRemovalCost({ order: "score" }),
  run: (context) => removeRange(context, parseScores(context.argv, 2, 3), "zremrangebyscore"),
});

/** ZREMRANGEBYLEX key min max */
export const zremrangebylex: WriteCommand = write("zremrangebylex", "sorted-set", {
  summary: "Removes the members within a lexicographical range",
  complexity: "O(log(N)+M) for M members out of N",
  since: "2.8.9",
  arity: 4,
  flags: ["write"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, arg("min", "string"), arg("max", "string")],
  cost: rangeRemovalCost({ order: "name" }),
  run: (context) => removeRange(context, parseNames(context.argv, 2, 3), "zremrangebylex"),
});
