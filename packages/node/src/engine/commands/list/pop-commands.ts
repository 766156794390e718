/** The commands that take elements from an end of a list, with their blocking forms. */
import { ValueType, type EntryRef, type ListSide } from "@ferrite/storage";
import { countedKeys, keyAt, keyRange, write, type SharedFacts } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { basicCost, multiPopCost, popCost, WALK_NS } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { LIST_QUEUE } from "../wait-queues.ts";
import { popEvent } from "./ranks.ts";
import { waitsForElements } from "./waits-for-elements.ts";
import {
  serveMultiPop,
  multiPop,
  parseMultiPop,
  popFromKeysOrWait,
  multiPopOrWait,
  multiPopArguments,
  type Popped,
  type Pop,
  type MultiPop,
} from "../blocking-pops.ts";
import { integerAt } from "../arguments/integer.ts";

const LISTS: Popped = {
  type: ValueType.List,
  queue: LIST_QUEUE,
  sides: ["LEFT", "RIGHT"],
  take(context, index, ref, { side, count: wanted }) {
    const { keyspace, reply } = context;
    const length = keyspace.lists.length(ref);
    const count = Math.min(wanted, length);
    reply.array(count);
    keyspace.lists.take(ref, side, count, reply);
    reportElementRemoval(context, index, KeyEvent.List, popEvent(side), count === length);
  },
};

/** Takes one element from an end, or as many as argument 2 says. */
function popElements(context: WriteContext, side: ListSide): void {
  const { argv, keyspace, reply } = context;
  const isCounted = argv.count > 2;
  if (argv.count > 3)
    return reply.error(wrongArityText({ name: side === "start" ? "lpop" : "rpop" }));
  const count = isCounted ? integerAt(argv, 2) : 1;
  if (!(count >= 0)) return reply.error("ERR value is out of range, must be positive");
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

/** Pops one element, and replies with the key and the element. */
function popPair(context: WriteContext, index: number, ref: EntryRef, side: ListSide): void {
  const { argv, keyspace, reply } = context;
  const isLast = keyspace.lists.length(ref) === 1;
  reply.array(2);
  reply.bulkRange(argv.buffer, argv.starts[index], argv.ends[index]);
  keyspace.lists.take(ref, side, 1, reply);
  reportElementRemoval(context, index, KeyEvent.List, popEvent(side), isLast);
}

const POP = {
  group: "list",
  complexity: "O(N) where N is the number of elements popped",
  since: "1.0.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  syntax: "key [count:integer]@6.2.0",
  history: [["6.2.0", "Added the `count` argument."]],
  cost: popCost(WALK_NS),
} satisfies SharedFacts;

export const lpop: WriteCommand = write("lpop", POP, {
  summary: "Removes and returns elements from the head of a list",
  run: (context) => popElements(context, "start"),
});

export const rpop: WriteCommand = write("rpop", POP, {
  summary: "Removes and returns elements from the tail of a list",
  run: (context) => popElements(context, "end"),
});

export const lmpop: WriteCommand = write("lmpop", "list", {
  summary: "Removes and returns elements from the first non-empty list",
  complexity: "O(N+M) for N keys and M elements popped",
  since: "7.0.0",
  flags: ["movablekeys"],
  keySpecs: [countedKeys(1, "RW", "access", "delete")],
  syntax: multiPopArguments(LISTS),
  cost: multiPopCost(1, WALK_NS),
  run: (context) => multiPop(context, LISTS),
});

const BLOCKING_POP = {
  group: "list",
  complexity: "O(N) where N is the number of keys",
  since: "2.0.0",
  flags: ["blocking"],
  keySpecs: [keyRange(1, -2, "RW", "access", "delete")],
  syntax: "key... timeout:double",
  history: [["6.0.0", "The timeout can be fractional."]],
} satisfies SharedFacts;

export const blpop: WriteCommand = write("blpop", BLOCKING_POP, {
  summary:
    "Removes and returns the first element of the first non-empty list, blocking until one is " +
    "available",
  cost: basicCost,
  ...blockingPop("start"),
});

export const brpop: WriteCommand = write("brpop", BLOCKING_POP, {
  summary:
    "Removes and returns the last element of the first non-empty list, blocking until one is " +
    "available",
  cost: basicCost,
  ...blockingPop("end"),
});

export const blmpop: WriteCommand = write("blmpop", "list", {
  summary:
    "Removes and returns elements from the first non-empty list, blocking until one is " +
    "available",
  complexity: "O(N+M) for N keys and M elements popped",
  since: "7.0.0",
  flags: ["blocking", "movablekeys"],
  keySpecs: [countedKeys(2, "RW", "access", "delete")],
  syntax: `timeout:double ${multiPopArguments(LISTS)}`,
  cost: multiPopCost(2, WALK_NS),
  run: (context) => multiPopOrWait(context, LISTS),
  waits: waitsForElements(
    () => 1,
    serveMultiPop(LISTS),
    (argv) => (parseMultiPop(argv, 2, LISTS) as MultiPop).side,
  ),
});

function blockingPop(side: ListSide): Pick<WriteCommand, "run" | "waits"> {
  const pop: Pop = (context, index, ref) => popPair(context, index, ref, side);
  return {
    run: (context) => popFromKeysOrWait(context, LISTS, pop),
    waits: waitsForElements(
      (argv) => argv.count - 1,
      pop,
      () => side,
    ),
  };
}
