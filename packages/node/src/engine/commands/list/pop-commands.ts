/** The commands that take elements from an end of a list, with their blocking forms. */
import { ValueType, type EntryRef, type ListSide } from "@ferrite/storage";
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
} from "../builders.ts";
import type { WaitingWrite, WriteCommand, WriteContext } from "../command.ts";
import { basicCost, multiPopCost, popCost, WALK_NS } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { secondsArgument } from "../timeout.ts";
import { LIST_QUEUE } from "../wait-queues.ts";
import { popOrWait } from "../blocking-pops.ts";
import { integerArgument, popEvent, sideOf } from "./ranks.ts";
import { waitsForElements } from "./waits-for-elements.ts";
import type { Argv } from "../../resp/argv.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";

/** numkeys key [key ...] <LEFT | RIGHT> [COUNT count] */
interface MultiPopOptions {
  readonly keyCount: number;
  readonly side: ListSide;
  readonly count: number;
}

/** Parses the options from `numkeys` at argument `index` on, or returns an error text. */
function multiPopOptions(argv: Argv, index: number): MultiPopOptions | string {
  const keyCount = integerArgument(argv, index);
  if (!(keyCount > 0)) return "ERR numkeys should be greater than 0";
  const where = index + keyCount + 1;
  const side = where < argv.count ? sideOf(argv, where) : null;
  if (side === null) return SYNTAX_ERROR;
  if (where + 1 === argv.count) return { keyCount, side, count: 1 };
  if (!argv.isWord(where + 1, "COUNT") || where + 2 === argv.count) return SYNTAX_ERROR;
  const count = integerArgument(argv, where + 2);
  if (!(count > 0)) return "ERR count should be greater than 0";
  return where + 3 === argv.count ? { keyCount, side, count } : SYNTAX_ERROR;
}

/** Takes one element from an end, or as many as argument 2 says. */
function popElements(context: WriteContext, side: ListSide): void {
  const { argv, keyspace, reply } = context;
  const isCounted = argv.count > 2;
  if (argv.count > 3) {
    reply.error(wrongArityText({ name: side === "start" ? "lpop" : "rpop" }));
    return;
  }
  const count = isCounted ? integerArgument(argv, 2) : 1;
  if (!(count >= 0)) {
    reply.error("ERR value is out of range, must be positive");
    return;
  }
  const ref = findOfType(context, 1, ValueType.List);
  if (ref === OTHER_TYPE) return;
  if (ref === 0) {
    if (isCounted) reply.nullArray();
    else reply.nullBulk();
    return;
  }
  const { lists } = keyspace;
  const length = lists.length(ref);
  const taken = Math.min(count, length);
  if (isCounted) reply.array(taken);
  if (taken === 0) return;
  lists.take(ref, side, taken, reply);
  reportElementRemoval(context, 1, KeyEvent.List, popEvent(side), taken === length);
}

/** BLPOP and BRPOP: `key [key ...] timeout` */
function popPairOrWait(context: WriteContext, side: ListSide): void {
  const { argv, reply } = context;
  const timeout = secondsArgument(argv, argv.count - 1);
  if (typeof timeout === "string") {
    reply.error(timeout);
    return;
  }
  const place = { first: 1, count: argv.count - 2, queue: LIST_QUEUE };
  popOrWait(context, ValueType.List, place, (_, index, ref) => popPair(context, index, ref, side));
}

function waitsForPair(side: ListSide): WaitingWrite {
  return waitsForElements(
    (argv) => argv.count - 1,
    (context, index, ref) => popPair(context, index, ref, side),
    () => side,
  );
}

/** Pops one element, and replies with the key and the element. */
function popPair(context: WriteContext, index: number, ref: EntryRef, side: ListSide): void {
  const { argv, keyspace, reply } = context;
  const isLast = keyspace.lists.length(ref) === 1;
  reply.array(2);
  reply.bulkRange(argv.buffer, argv.starts[index], argv.ends[index]);
  keyspace.lists.take(ref, side, 1, reply);
  reportElementRemoval(context, index, KeyEvent.List, popEvent(side), isLast);
}

/** Takes elements from the list that is argument `index`. */
function popSeveral(
  context: WriteContext,
  index: number,
  ref: EntryRef,
  options: MultiPopOptions,
): void {
  const { argv, keyspace, reply } = context;
  const length = keyspace.lists.length(ref);
  const count = Math.min(options.count, length);
  reply.array(2);
  reply.bulkRange(argv.buffer, argv.starts[index], argv.ends[index]);
  reply.array(count);
  keyspace.lists.take(ref, options.side, count, reply);
  reportElementRemoval(context, index, KeyEvent.List, popEvent(options.side), count === length);
}

/** LPOP key [count] */
export const lpop: WriteCommand = write("lpop", "list", {
  summary: "Removes and returns elements from the head of a list",
  complexity: "O(N) where N is the number of elements popped",
  since: "1.0.0",
  arity: -2,
  flags: ["write", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  arguments: [KEY, { ...optional(arg("count", "integer")), since: "6.2.0" }],
  history: [["6.2.0", "Added the `count` argument."]],
  cost: popCost(WALK_NS),
  run: (context) => popElements(context, "start"),
});

/** RPOP key [count] */
export const rpop: WriteCommand = write("rpop", "list", {
  summary: "Removes and returns elements from the tail of a list",
  complexity: "O(N) where N is the number of elements popped",
  since: "1.0.0",
  arity: -2,
  flags: ["write", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  arguments: [KEY, { ...optional(arg("count", "integer")), since: "6.2.0" }],
  history: [["6.2.0", "Added the `count` argument."]],
  cost: popCost(WALK_NS),
  run: (context) => popElements(context, "end"),
});

/** LMPOP numkeys key [key ...] <LEFT | RIGHT> [COUNT count] */
export const lmpop: WriteCommand = write("lmpop", "list", {
  summary: "Removes and returns elements from the first non-empty list",
  complexity: "O(N+M) for N keys and M elements popped",
  since: "7.0.0",
  arity: -4,
  flags: ["write", "movablekeys"],
  keySpecs: [countedKeys(1, "RW", "access", "delete")],
  arguments: [
    arg("numkeys", "integer"),
    multiple(KEY),
    oneOf("where", word("LEFT"), word("RIGHT")),
    optional(arg("count", "integer", "COUNT")),
  ],
  cost: multiPopCost(1, WALK_NS),
  run(context) {
    const { argv, reply } = context;
    const options = multiPopOptions(argv, 1);
    if (typeof options === "string") {
      reply.error(options);
      return;
    }
    for (let index = 2; index < 2 + options.keyCount; index++) {
      const ref = findOfType(context, index, ValueType.List);
      if (ref === OTHER_TYPE) return;
      if (ref === 0) continue;
      popSeveral(context, index, ref, options);
      return;
    }
    reply.nullArray();
  },
});

/** BLPOP key [key ...] timeout */
export const blpop: WriteCommand = write("blpop", "list", {
  summary:
    "Removes and returns the first element of the first non-empty list, blocking until one is " +
    "available",
  complexity: "O(N) where N is the number of keys",
  since: "2.0.0",
  arity: -3,
  flags: ["write", "blocking"],
  keySpecs: [keyRange(1, -2, "RW", "access", "delete")],
  arguments: [multiple(KEY), arg("timeout", "double")],
  history: [["6.0.0", "The timeout can be fractional."]],
  cost: basicCost,
  run: (context) => popPairOrWait(context, "start"),
  waits: waitsForPair("start"),
});

/** BRPOP key [key ...] timeout */
export const brpop: WriteCommand = write("brpop", "list", {
  summary:
    "Removes and returns the last element of the first non-empty list, blocking until one is " +
    "available",
  complexity: "O(N) where N is the number of keys",
  since: "2.0.0",
  arity: -3,
  flags: ["write", "blocking"],
  keySpecs: [keyRange(1, -2, "RW", "access", "delete")],
  arguments: [multiple(KEY), arg("timeout", "double")],
  history: [["6.0.0", "The timeout can be fractional."]],
  cost: basicCost,
  run: (context) => popPairOrWait(context, "end"),
  waits: waitsForPair("end"),
});

/** BLMPOP timeout numkeys key [key ...] <LEFT | RIGHT> [COUNT count] */
export const blmpop: WriteCommand = write("blmpop", "list", {
  summary:
    "Removes and returns elements from the first non-empty list, blocking until one is " +
    "available",
  complexity: "O(N+M) for N keys and M elements popped",
  since: "7.0.0",
  arity: -5,
  flags: ["write", "blocking", "movablekeys"],
  keySpecs: [countedKeys(2, "RW", "access", "delete")],
  arguments: [
    arg("timeout", "double"),
    arg("numkeys", "integer"),
    multiple(KEY),
    oneOf("where", word("LEFT"), word("RIGHT")),
    optional(arg("count", "integer", "COUNT")),
  ],
  cost: multiPopCost(2, WALK_NS),
  run(context) {
    const { argv, reply } = context;
    const options = multiPopOptions(argv, 2);
    const timeout = typeof options === "string" ? options : secondsArgument(argv, 1);
    if (typeof options === "string" || typeof timeout === "string") {
      reply.error(String(timeout));
      return;
    }
    const place = { first: 3, count: options.keyCount, queue: LIST_QUEUE };
    popOrWait(context, ValueType.List, place, (_, index, ref) =>
      popSeveral(context, index, ref, options),
    );
  },
  waits: waitsForElements(
    () => 1,
    // The options were validated when the client blocked.
    (context, index, ref) =>
      popSeveral(context, index, ref, multiPopOptions(context.argv, 2) as MultiPopOptions),
    (argv) => (multiPopOptions(argv, 2) as MultiPopOptions).side,
  ),
});
