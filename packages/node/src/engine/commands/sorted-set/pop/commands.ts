/** The commands that take the lowest or highest members of a sorted set, with their blocking forms. */
import { ValueType, type EntryRef } from "@ferrite/storage";
import type { Argv } from "../../../resp/argv.ts";
import { parseInteger } from "../../arguments/integer.ts";
import {
  arg,
  countedKeys,
  KEY,
  keyAt,
  keyRange,
  multiple,
  oneOf,
  optional,
  word,
  write,
} from "../../builders.ts";
import type { WaitingWrite, WriteCommand, WriteContext } from "../../command.ts";
import { multiPopCost, popCost, SEEK_NS, seekCost } from "../../costs.ts";
import { SYNTAX_ERROR } from "../../error-texts.ts";
import { findOfType, OTHER_TYPE } from "../../lookup.ts";
import { secondsArgument } from "../../timeout.ts";
import { SORTED_SET_QUEUE } from "../../wait-queues.ts";
import { popOrWait, collectionAt, type Pop } from "../../blocking-pops.ts";
import { popFromKey, popMembers, type PoppedEnd } from "./pop-members.ts";

/** The blocking behaviour of a sorted set pop. `timeoutAt` gives the index of the timeout argument. */
function waitsForMembers(timeoutAt: (argv: Argv) => number, pop: Pop): WaitingWrite {
  return {
    timeoutMsOf: (argv) => {
      const timeout = secondsArgument(argv, timeoutAt(argv));
      return typeof timeout === "string" ? null : timeout;
    },
    stock: (context, index) => {
      const ref = collectionAt(context, index, ValueType.SortedSet);
      return ref === 0 ? 0 : context.keyspace.sortedSets.length(ref);
    },
    serve: (context, index) =>
      pop(context, index, collectionAt(context, index, ValueType.SortedSet)),
    giveBack: (_argv, [key, ...members]) => {
      // A score that was written since the pop is the newer one.
      const words = ["ZADD", key, "NX"];
      for (let at = 0; at < members.length; at += 2) words.push(members[at + 1], members[at]);
      return words;
    },
  };
}

/** numkeys key [key ...] <MIN | MAX> [COUNT count] */
interface MultiPopRequest {
  readonly keys: number;
  readonly end: PoppedEnd;
  readonly count: number;
}

/** Parses the arguments from `numkeys` at `index` on, or returns an error text. */
function multiPopRequest(argv: Argv, index: number): MultiPopRequest | string {
  const keys = positiveAt(argv, index);
  if (keys === null) return "ERR numkeys should be greater than 0";
  const where = index + 1 + keys;
  if (where >= argv.count) return SYNTAX_ERROR;
  const isMax = argv.isWord(where, "MAX");
  if (!isMax && !argv.isWord(where, "MIN")) return SYNTAX_ERROR;
  const end = isMax ? "highest" : "lowest";
  if (argv.count === where + 1) return { keys, end, count: 1 };
  if (argv.count < where + 3 || !argv.isWord(where + 1, "COUNT")) return SYNTAX_ERROR;
  const count = positiveAt(argv, where + 2);
  if (count === null) return "ERR count should be greater than 0";
  return argv.count === where + 3 ? { keys, end, count } : SYNTAX_ERROR;
}

function positiveAt(argv: Argv, index: number): number | null {
  const value = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  return value === null || value < 1 ? null : Number(value);
}

/** BZPOPMIN and BZPOPMAX: key [key ...] timeout */
function popMemberOrWait(context: WriteContext, end: PoppedEnd): void {
  const { argv, reply } = context;
  const timeout = secondsArgument(argv, argv.count - 1);
  if (typeof timeout === "string") {
    reply.error(timeout);
    return;
  }
  const place = { first: 1, count: argv.count - 2, queue: SORTED_SET_QUEUE };
  popOrWait(context, ValueType.SortedSet, place, (_, index, ref) =>
    popMember(context, index, ref, end),
  );
}

function waitsForMember(end: PoppedEnd): WaitingWrite {
  return waitsForMembers(
    (argv) => argv.count - 1,
    (context, index, ref) => popMember(context, index, ref, end),
  );
}

/** Replies with the key, the member and its score. */
function popMember(context: WriteContext, index: number, ref: EntryRef, end: PoppedEnd): void {
  const { argv, reply } = context;
  reply.array(3);
  reply.bulkRange(argv.buffer, argv.starts[index], argv.ends[index]);
  popMembers(context, index, ref, { end, count: 1, form: "bare" });
}

/** ZPOPMIN key [count] */
export const zpopmin: WriteCommand = write("zpopmin", "sorted-set", {
  summary: "Removes and returns the members with the lowest scores",
  complexity: "O(log(N)*M) for M members popped from N",
  since: "5.0.0",
  arity: -2,
  flags: ["write", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  arguments: [KEY, optional(arg("count", "integer"))],
  cost: popCost(SEEK_NS),
  run: (context) => popFromKey(context, "lowest"),
});

/** ZPOPMAX key [count] */
export const zpopmax: WriteCommand = write("zpopmax", "sorted-set", {
  summary: "Removes and returns the members with the highest scores",
  complexity: "O(log(N)*M) for M members popped from N",
  since: "5.0.0",
  arity: -2,
  flags: ["write", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  arguments: [KEY, optional(arg("count", "integer"))],
  cost: popCost(SEEK_NS),
  run: (context) => popFromKey(context, "highest"),
});

/** ZMPOP numkeys key [key ...] <MIN | MAX> [COUNT count] */
export const zmpop: WriteCommand = write("zmpop", "sorted-set", {
  summary: "Removes and returns the lowest or highest members of the first non-empty sorted set",
  complexity: "O(K) + O(M*log(N)) for K keys and M members popped from a sorted set of N",
  since: "7.0.0",
  arity: -4,
  flags: ["write", "movablekeys"],
  keySpecs: [countedKeys(1, "RW", "access", "delete")],
  arguments: [
    arg("numkeys", "integer"),
    multiple(KEY),
    oneOf("where", word("MIN"), word("MAX")),
    optional(arg("count", "integer", "COUNT")),
  ],
  cost: multiPopCost(1, SEEK_NS),
  run(context) {
    const { argv, reply } = context;
    const request = multiPopRequest(argv, 1);
    if (typeof request === "string") {
      reply.error(request);
      return;
    }
    for (let index = 2; index < 2 + request.keys; index++) {
      const ref = findOfType(context, index, ValueType.SortedSet);
      if (ref === OTHER_TYPE) return;
      if (ref === 0) continue;
      reply.array(2);
      reply.bulkRange(argv.buffer, argv.starts[index], argv.ends[index]);
      popMembers(context, index, ref, { ...request, form: "pairs" });
      return;
    }
    reply.nullArray();
  },
});

/** BZPOPMIN key [key ...] timeout */
export const bzpopmin: WriteCommand = write("bzpopmin", "sorted-set", {
  summary:
    "Removes and returns the member with the lowest score of the first non-empty sorted set, " +
    "blocking until one is available",
  complexity: "O(log(N)) where N is the number of members",
  since: "5.0.0",
  arity: -3,
  flags: ["write", "blocking", "fast"],
  keySpecs: [keyRange(1, -2, "RW", "access", "delete")],
  arguments: [multiple(KEY), arg("timeout", "double")],
  history: [["6.0.0", "The timeout can be fractional."]],
  cost: seekCost,
  run: (context) => popMemberOrWait(context, "lowest"),
  waits: waitsForMember("lowest"),
});

/** BZPOPMAX key [key ...] timeout */
export const bzpopmax: WriteCommand = write("bzpopmax", "sorted-set", {
  summary:
    "Removes and returns the member with the highest score of the first non-empty sorted set, " +
    "blocking until one is available",
  complexity: "O(log(N)) where N is the number of members",
  since: "5.0.0",
  arity: -3,
  flags: ["write", "blocking", "fast"],
  keySpecs: [keyRange(1, -2, "RW", "access", "delete")],
  arguments: [multiple(KEY), arg("timeout", "double")],
  history: [["6.0.0", "The timeout can be fractional."]],
  cost: seekCost,
  run: (context) => popMemberOrWait(context, "highest"),
  waits: waitsForMember("highest"),
});

/** BZMPOP timeout numkeys key [key ...] <MIN | MAX> [COUNT count] */
export const bzmpop: WriteCommand = write("bzmpop", "sorted-set", {
  summary:
    "Removes and returns the lowest or highest members of the first non-empty sorted set, " +
    "blocking until one is available",
  complexity: "O(K) + O(M*log(N)) for K keys and M members popped from a sorted set of N",
  since: "7.0.0",
  arity: -5,
  flags: ["write", "blocking", "movablekeys"],
  keySpecs: [countedKeys(2, "RW", "access", "delete")],
  arguments: [
    arg("timeout", "double"),
    arg("numkeys", "integer"),
    multiple(KEY),
    oneOf("where", word("MIN"), word("MAX")),
    optional(arg("count", "integer", "COUNT")),
  ],
  cost: multiPopCost(2, SEEK_NS),
  run(context) {
    const { argv, reply } = context;
    const request = multiPopRequest(argv, 2);
    const timeout = typeof request === "string" ? request : secondsArgument(argv, 1);
    if (typeof request === "string" || typeof timeout === "string") {
      reply.error(String(timeout));
      return;
    }
    const place = { first: 3, count: request.keys, queue: SORTED_SET_QUEUE };
    popOrWait(context, ValueType.SortedSet, place, (_, index, ref) =>
      popSeveral(context, index, ref, request),
    );
  },
  waits: waitsForMembers(
    () => 1,
    // The request was validated before the client blocked.
    (context, index, ref) =>
      popSeveral(context, index, ref, multiPopRequest(context.argv, 2) as MultiPopRequest),
  ),
});

function popSeveral(
  context: WriteContext,
  index: number,
  ref: EntryRef,
  request: MultiPopRequest,
): void {
  const { argv, reply } = context;
  reply.array(2);
  reply.bulkRange(argv.buffer, argv.starts[index], argv.ends[index]);
  popMembers(context, index, ref, { ...request, form: "pairs" });
}
