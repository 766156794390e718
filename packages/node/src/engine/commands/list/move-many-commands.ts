/** LMOVEM and BLMOVEM, which move a batch of elements between lists. */
import { ValueType, type ListSide } from "@ferrite/storage";
import { LEVEL_0_5 } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { integerAt } from "../arguments/integer.ts";
import { collectionAt, timeoutMsAt } from "../blocking-pops.ts";
import { keyAt, write, type SharedFacts } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { moveManyCost, READ_NS, SEEK_NS } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey, findOfType, OTHER_TYPE } from "../lookup.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { secondsArgument } from "../timeout.ts";
import { listQueue } from "../wait-queues.ts";
import { popEvent, pushEvent, sideOf } from "./ranks.ts";

const TIMEOUT_AT = 5;
/** The memory of an element that is being moved, besides its bytes. */
const MOVED_BYTES = 128;

interface Move {
  readonly from: ListSide;
  readonly to: ListSide;
  /** Nothing moves unless the source has this many elements. */
  readonly least: number;
  readonly most: number;
  /** Otherwise the elements keep their order. */
  readonly isOneByOne: boolean;
}

const destination = new ArgumentRange();

/** The count begins at argument `first`. */
function parseMove(argv: Argv, first: number): Move | string {
  const [from, to] = [sideOf(argv, 3), sideOf(argv, 4)];
  if (from === null || to === null) return SYNTAX_ERROR;
  if (argv.count === first) return { from, to, least: 1, most: 1, isOneByOne: false };
  if (argv.count !== first + 3) return SYNTAX_ERROR;
  const isExact = argv.isWord(first, "EXACTLY");
  const isOneByOne = argv.isWord(first + 2, "OBO");
  if (!isExact && !argv.isWord(first, "COUNT")) return SYNTAX_ERROR;
  const most = integerAt(argv, first + 1);
  if (!(most > 0)) return "ERR count should be greater than 0";
  if (!isOneByOne && !argv.isWord(first + 2, "BULK")) return SYNTAX_ERROR;
  return { from, to, least: isExact ? most : 1, most, isOneByOne };
}

/** Replies with the elements in their order at the destination. Returns false without a reply if the source has too few. */
function moveElements(context: WriteContext, { from, to, least, most, isOneByOne }: Move): boolean {
  const { argv, keyspace, nowMs, reply } = context;
  const { lists } = keyspace;
  const source = findOfType(context, 1, ValueType.List);
  if (source === OTHER_TYPE) return true;
  const length = source === 0 ? 0 : lists.length(source);
  if (length < least) return false;
  const target = findOfType(context, 2, ValueType.List);
  if (target === OTHER_TYPE) return true;
  const count = Math.min(most, length);
  const rank = from === "start" ? 0 : length - count;
  const elements: Buffer[] = [];
  lists.read(source, rank, count, {
    bulkRange(buffer, start, end) {
      context.budget?.require((end - start) * READ_NS, MOVED_BYTES + 2 * (end - start));
      elements.push(Buffer.from(buffer.subarray(start, end)));
    },
  });
  if (isOneByOne && from === to) elements.reverse();
  const pushed = to === "start" ? elements.toReversed() : elements;
  // The push comes first, so that a list that is its own destination keeps its expiry.
  if (target === 0) lists.writer.beginNew(destination.set(argv, 2), to, nowMs);
  else lists.writer.begin(target, to);
  for (const element of pushed) lists.writer.bulkRange(element, 0, element.length);
  lists.writer.end();
  const shift = source === target && to === "start" ? count : 0;
  const left = lists.remove(findKey(context, 1), rank + shift, count);
  reply.array(count);
  for (const element of elements) reply.bulk(element);
  context.changed(2, KeyEvent.List, pushEvent(to));
  reportElementRemoval(context, 1, KeyEvent.List, popEvent(from), left === 0);
  context.effects?.add([popEvent(from).toUpperCase(), argv.bytes(1), String(count)]);
  context.effects?.add([pushEvent(to).toUpperCase(), argv.bytes(2), ...pushed]);
  if (source === target && keyspace.expireAtMs(left) !== 0)
    context.effects?.add(["PEXPIREAT", argv.bytes(1), String(keyspace.expireAtMs(left))]);
  return true;
}

const FACTS = {
  group: "list",
  since: "8.10.0",
  needsLevel: LEVEL_0_5,
  complexity: "O(N) where N is the number of elements moved",
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "RW", "insert")],
  cost: moveManyCost(SEEK_NS),
} satisfies SharedFacts;

const LISTS = "source:key destination:key <wherefrom: LEFT | RIGHT> <whereto: LEFT | RIGHT>";
const BATCH =
  "[batch: <amount: COUNT count:integer | EXACTLY exactly:integer> <order: OBO | BULK>]";

export const lmovem: WriteCommand = write("lmovem", FACTS, {
  summary: "Moves several elements from an end of one list to an end of another",
  flags: ["denyoom"],
  syntax: `${LISTS} ${BATCH}`,
  run(context) {
    const move = parseMove(context.argv, TIMEOUT_AT);
    if (typeof move === "string") context.reply.error(move);
    else if (!moveElements(context, move)) context.reply.nullArray();
  },
});

/** The request was validated when the client blocked. */
const awaitedMove = (argv: Argv): Move => parseMove(argv, TIMEOUT_AT + 1) as Move;

export const blmovem: WriteCommand = write("blmovem", FACTS, {
  summary:
    "Moves several elements from an end of one list to an end of another, blocking until there are enough",
  flags: ["denyoom", "blocking"],
  syntax: `${LISTS} timeout:double ${BATCH}`,
  run(context) {
    const { argv, line, reply } = context;
    const move = parseMove(argv, TIMEOUT_AT + 1);
    if (typeof move === "string") return reply.error(move);
    const timeout = secondsArgument(argv, TIMEOUT_AT, context.featureLevel);
    if (typeof timeout === "string") return reply.error(timeout);
    if (findOfType(context, 1, ValueType.List) === OTHER_TYPE) return undefined;
    const queue = listQueue(move.least);
    if (line?.isTaken(1, queue) !== true && moveElements(context, move)) return undefined;
    return line === undefined ? reply.nullArray() : line.join({ first: 1, count: 1, queue });
  },
  waits: {
    timeoutMsOf: (argv) => timeoutMsAt(argv, TIMEOUT_AT),
    stock(context, index) {
      const ref = collectionAt(context, index, ValueType.List);
      const length = ref === 0 ? 0 : context.keyspace.lists.length(ref);
      return Math.floor(length / awaitedMove(context.argv).least);
    },
    serve: (context) => void moveElements(context, awaitedMove(context.argv)),
  },
});
