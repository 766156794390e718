/** The commands that change the inside of a list. */
import { ValueType, type EntryRef } from "@ferrite/storage";
import { INT64_MIN, NOT_NEGATABLE, integerAt } from "../arguments/integer.ts";
import { keyAt, write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { seekCost } from "../costs.ts";
import { NO_SUCH_KEY, NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { listSearchCost, listTrimCost } from "./costs.ts";
import { rankOf, spanOf } from "./ranks.ts";

export const lset: WriteCommand = write("lset", "list", {
  summary: "Replaces the element at an index of a list",
  complexity: "O(N) where N is the length of the list; O(1) at both ends",
  since: "1.0.0",
  flags: ["denyoom"],
  keySpecs: [keyAt(1, "RW", "update")],
  syntax: "key index:integer element",
  cost: seekCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const { lists } = keyspace;
    const ref = findOfType(context, 1, ValueType.List);
    if (ref === OTHER_TYPE) return;
    if (ref === 0) return reply.error(NO_SUCH_KEY);
    const position = integerAt(argv, 2);
    if (Number.isNaN(position)) return reply.error(NOT_AN_INTEGER);
    const length = lists.length(ref);
    const rank = rankOf(position, length);
    if (rank < 0 || rank >= length) return reply.error("ERR index out of range");
    lists.replace(ref, rank, { buffer: argv.buffer, start: argv.starts[3], end: argv.ends[3] });
    context.changed(1, KeyEvent.List, "lset");
    reply.ok();
  },
});

export const linsert: WriteCommand = write("linsert", "list", {
  summary: "Inserts an element before or after another element of a list",
  complexity: "O(N) where N is the number of elements before the pivot",
  since: "2.2.0",
  flags: ["denyoom"],
  keySpecs: [keyAt(1, "RW", "insert")],
  syntax: "key <where: BEFORE | AFTER> pivot element",
  cost: listSearchCost(3),
  run(context) {
    const { argv, keyspace, reply } = context;
    const isBehind = argv.isWord(2, "AFTER");
    if (!isBehind && !argv.isWord(2, "BEFORE")) return reply.error(SYNTAX_ERROR);
    const ref = findOfType(context, 1, ValueType.List);
    if (ref === OTHER_TYPE) return;
    if (ref === 0) return reply.integer(0);
    const pivot = rankOfPivot(context, ref);
    if (pivot === -1) return reply.integer(-1);
    const element = { buffer: argv.buffer, start: argv.starts[4], end: argv.ends[4] };
    const list = keyspace.lists.insert(ref, isBehind ? pivot + 1 : pivot, element);
    context.changed(1, KeyEvent.List, "linsert");
    reply.integer(keyspace.lists.length(list));
  },
});

/** Returns the rank of the first element that equals argument 3, or -1. */
function rankOfPivot({ argv, keyspace }: WriteContext, ref: EntryRef): number {
  let found = -1;
  const pivot = { buffer: argv.buffer, start: argv.starts[3], end: argv.ends[3] };
  const everywhere = { rank: 0, count: Infinity, isBackward: false };
  keyspace.lists.search(ref, pivot, everywhere, (rank) => {
    found = rank;
    return false;
  });
  return found;
}

const INT64_MIN_TEXT = String(INT64_MIN);

export const lrem: WriteCommand = write("lrem", "list", {
  summary: "Removes elements of a list that equal a value",
  complexity: "O(N+M) for a list of N from which M are removed",
  since: "1.0.0",
  keySpecs: [keyAt(1, "RW", "delete")],
  syntax: "key count:integer element",
  cost: listSearchCost(3),
  run(context) {
    const { argv, keyspace, reply } = context;
    const count = integerAt(argv, 2);
    if (Number.isNaN(count)) return reply.error(NOT_AN_INTEGER);
    if (argv.isWord(2, INT64_MIN_TEXT) && !context.olderRedis?.hasOlderParsers) {
      return reply.error(NOT_NEGATABLE);
    }
    const ref = findOfType(context, 1, ValueType.List);
    if (ref === OTHER_TYPE) return;
    if (ref === 0) return reply.integer(0);
    const element = { buffer: argv.buffer, start: argv.starts[3], end: argv.ends[3] };
    const limit = count === 0 ? Infinity : Math.abs(count);
    const length = keyspace.lists.length(ref);
    const removed = keyspace.lists.removeEqual(ref, element, limit, count < 0);
    if (removed > 0) reportElementRemoval(context, 1, KeyEvent.List, "lrem", removed === length);
    reply.integer(removed);
  },
});

export const ltrim: WriteCommand = write("ltrim", "list", {
  summary: "Keeps the elements between two indexes of a list and removes the rest",
  complexity: "O(N) where N is the number of elements removed",
  since: "1.0.0",
  keySpecs: [keyAt(1, "RW", "delete")],
  syntax: "key start:integer stop:integer",
  cost: listTrimCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const { lists } = keyspace;
    const start = integerAt(argv, 2);
    const stop = integerAt(argv, 3);
    if (Number.isNaN(start + stop)) return reply.error(NOT_AN_INTEGER);
    const ref = findOfType(context, 1, ValueType.List);
    if (ref === OTHER_TYPE) return;
    if (ref !== 0) {
      const length = lists.length(ref);
      const { first, count } = spanOf(start, stop, length);
      if (count === 0) lists.remove(ref, 0, length);
      else lists.remove(lists.remove(ref, first + count, length - first - count), 0, first);
      reportElementRemoval(context, 1, KeyEvent.List, "ltrim", count === 0);
    }
    reply.ok();
  },
});
