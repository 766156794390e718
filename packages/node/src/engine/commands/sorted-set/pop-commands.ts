/** The commands that take the lowest or highest members of a sorted set, with their blocking forms. */
import { ValueType, type EntryRef } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import { countedKeys, keyAt, keyRange, write, type SharedFacts } from "../builders.ts";
import type { WaitingWrite, WriteCommand, WriteContext } from "../command.ts";
import { multiPopCost, popCost, SEEK_NS, seekCost } from "../costs.ts";
import { SORTED_SET_QUEUE } from "../wait-queues.ts";
import {
  collectionAt,
  serveMultiPop,
  multiPop,
  popFromKeysOrWait,
  multiPopOrWait,
  multiPopArguments,
  timeoutMsAt,
  type Pop,
  type Popped,
} from "../blocking-pops.ts";
import { KeyEvent } from "../key-event.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { replyMembers, type MemberForm } from "./member-reply.ts";

type PoppedEnd = "lowest" | "highest";
type PoppedForm = Exclude<MemberForm, "alone">;

/** ZPOPMIN and ZPOPMAX. With a count, the RESP3 reply is an array of pairs. */
function popFromKey(context: WriteContext, end: PoppedEnd): void {
  const { argv, reply } = context;
  if (argv.count > 3) return reply.error(SYNTAX_ERROR);
  const hasCount = argv.count === 3;
  const count = hasCount ? parseInteger(argv.buffer, argv.starts[2], argv.ends[2]) : 1;
  if (count === null || count < 0)
    return reply.error("ERR value is out of range, must be positive");
  const ref = findOfType(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  if (ref === 0 || count === 0) return reply.array(0);
  const form = hasCount && reply.protocol === 3 ? "pairs" : "flat";
  popMembers(context, 1, ref, { end, count: Number(count), form });
}

/** Removes up to `count` members of the sorted set at key argument `index`, and replies with them. */
function popMembers(
  context: WriteContext,
  index: number,
  ref: EntryRef,
  options: { readonly end: PoppedEnd; readonly count: number; readonly form: PoppedForm },
): void {
  const { keyspace, reply } = context;
  const { sortedSets } = keyspace;
  const length = sortedSets.length(ref);
  const count = Math.min(options.count, length);
  const isReverse = options.end === "highest";
  const from = isReverse ? length - count : 0;
  const { form } = options;
  if (count === 1 && length > 1) {
    if (form === "pairs") reply.array(1);
    if (form !== "bare") reply.array(2);
    reply.double(sortedSets.takeAt(ref, from, reply));
  } else {
    const walk = sortedSets.walk(ref, isReverse ? length - 1 : 0, count, isReverse);
    replyMembers(reply, { walk, count }, form);
    sortedSets.removeRange(ref, { from, to: from + count });
  }
  const event = isReverse ? "zpopmax" : "zpopmin";
  reportElementRemoval(context, index, KeyEvent.SortedSet, event, count === length);
}

const SORTED_SETS: Popped = {
  type: ValueType.SortedSet,
  queue: SORTED_SET_QUEUE,
  sides: ["MIN", "MAX"],
  take(context, index, ref, { side, count }) {
    const end = side === "start" ? "lowest" : "highest";
    popMembers(context, index, ref, { end, count, form: "pairs" });
  },
};

/** The blocking behaviour of a sorted set pop. `timeoutAt` gives the index of the timeout argument. */
function waitsForMembers(timeoutAt: (argv: Argv) => number, pop: Pop): WaitingWrite {
  return {
    timeoutMsOf: (argv) => timeoutMsAt(argv, timeoutAt(argv)),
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

/** Replies with the key, the member and its score. */
function popMember(context: WriteContext, index: number, ref: EntryRef, end: PoppedEnd): void {
  const { argv, reply } = context;
  reply.array(3);
  reply.bulkRange(argv.buffer, argv.starts[index], argv.ends[index]);
  popMembers(context, index, ref, { end, count: 1, form: "bare" });
}

const POP = {
  group: "sorted-set",
  complexity: "O(log(N)*M) for M members popped from N",
  since: "5.0.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  syntax: "key [count:integer]",
  cost: popCost(SEEK_NS),
} satisfies SharedFacts;

export const zpopmin: WriteCommand = write("zpopmin", POP, {
  summary: "Removes and returns the members with the lowest scores",
  run: (context) => popFromKey(context, "lowest"),
});

export const zpopmax: WriteCommand = write("zpopmax", POP, {
  summary: "Removes and returns the members with the highest scores",
  run: (context) => popFromKey(context, "highest"),
});

export const zmpop: WriteCommand = write("zmpop", "sorted-set", {
  summary: "Removes and returns the lowest or highest members of the first non-empty sorted set",
  complexity: "O(K) + O(M*log(N)) for K keys and M members popped from a sorted set of N",
  since: "7.0.0",
  flags: ["movablekeys"],
  keySpecs: [countedKeys(1, "RW", "access", "delete")],
  syntax: multiPopArguments(SORTED_SETS),
  cost: multiPopCost(1, SEEK_NS),
  run: (context) => multiPop(context, SORTED_SETS),
});

const BLOCKING_POP = {
  group: "sorted-set",
  complexity: "O(log(N)) where N is the number of members",
  since: "5.0.0",
  flags: ["blocking", "fast"],
  keySpecs: [keyRange(1, -2, "RW", "access", "delete")],
  syntax: "key... timeout:double",
  history: [["6.0.0", "The timeout can be fractional."]],
  cost: seekCost,
} satisfies SharedFacts;

export const bzpopmin: WriteCommand = write("bzpopmin", BLOCKING_POP, {
  summary:
    "Removes and returns the member with the lowest score of the first non-empty sorted set, " +
    "blocking until one is available",
  ...blockingPop("lowest"),
});

export const bzpopmax: WriteCommand = write("bzpopmax", BLOCKING_POP, {
  summary:
    "Removes and returns the member with the highest score of the first non-empty sorted set, " +
    "blocking until one is available",
  ...blockingPop("highest"),
});

export const bzmpop: WriteCommand = write("bzmpop", "sorted-set", {
  summary:
    "Removes and returns the lowest or highest members of the first non-empty sorted set, " +
    "blocking until one is available",
  complexity: "O(K) + O(M*log(N)) for K keys and M members popped from a sorted set of N",
  since: "7.0.0",
  flags: ["blocking", "movablekeys"],
  keySpecs: [countedKeys(2, "RW", "access", "delete")],
  syntax: `timeout:double ${multiPopArguments(SORTED_SETS)}`,
  cost: multiPopCost(2, SEEK_NS),
  run: (context) => multiPopOrWait(context, SORTED_SETS),
  waits: waitsForMembers(() => 1, serveMultiPop(SORTED_SETS)),
});

function blockingPop(end: PoppedEnd): Pick<WriteCommand, "run" | "waits"> {
  const pop: Pop = (context, index, ref) => popMember(context, index, ref, end);
  return {
    run: (context) => popFromKeysOrWait(context, SORTED_SETS, pop),
    waits: waitsForMembers((argv) => argv.count - 1, pop),
  };
}
