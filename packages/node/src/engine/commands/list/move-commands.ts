/** The commands that move an element between lists, with their blocking forms. */
import { ValueType, copyBytes, type ListSide, type EntryRef } from "@ferrite/storage";
import { keyAt, write, type SharedFacts } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { seekCost } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { secondsArgument } from "../timeout.ts";
import { LIST_QUEUE } from "../wait-queues.ts";
import { sideOf, popEvent, pushEvent } from "./ranks.ts";
import { waitsForElements } from "./waits-for-elements.ts";
import { KeyEvent } from "../key-event.ts";
import { reportElementRemoval } from "../removal-events.ts";

/** Holds an element that is moved, unless it is longer. */
const SHORT_ELEMENT = Buffer.alloc(1024);
const moved = {
  bytes: SHORT_ELEMENT,
  length: 0,
  bulkRange(buffer: Buffer, start: number, end: number): void {
    this.length = end - start;
    if (this.length > this.bytes.length) this.bytes = Buffer.allocUnsafe(this.length);
    copyBytes(buffer, start, end, this.bytes, 0);
  },
};

/** Pops an element from the list at argument 1, and pushes it to the list at argument 2. */
function moveElement(context: WriteContext, from: ListSide, to: ListSide): void {
  const { keyspace, reply } = context;
  const { lists } = keyspace;
  const source = findOfType(context, 1, ValueType.List);
  if (source === OTHER_TYPE) return;
  if (source === 0) return reply.nullBulk();
  const destination = findOfType(context, 2, ValueType.List);
  if (destination === OTHER_TYPE) return;
  const length = lists.length(source);
  // Rotating a list of one element must keep the key and its expiry.
  const staysAsItIs = source === destination && (from === to || length === 1);
  if (staysAsItIs) lists.read(source, from === "start" ? 0 : length - 1, 1, reply);
  else move(context, source, from, to);
  context.changed(2, KeyEvent.List, pushEvent(to));
  reportElementRemoval(
    context,
    1,
    KeyEvent.List,
    popEvent(from),
    length === 1 && source !== destination,
  );
}

function move(context: WriteContext, source: EntryRef, from: ListSide, to: ListSide): void {
  const { argv, keyspace, nowMs, reply } = context;
  const { lists } = keyspace;
  lists.take(source, from, 1, moved);
  reply.bulkRange(moved.bytes, 0, moved.length);
  const key = { buffer: argv.buffer, start: argv.starts[2], end: argv.ends[2] };
  const ref = keyspace.find(key.buffer, key.start, key.end, nowMs);
  if (ref === 0) lists.writer.beginNew(key, to, nowMs);
  else lists.writer.begin(ref, to);
  lists.writer.bulkRange(moved.bytes, 0, moved.length);
  lists.writer.end();
  moved.bytes = SHORT_ELEMENT;
}

/**
 * Moves an element from the list at argument 1 to the one at argument 2, or blocks. Argument `timeoutAt` is the
 * timeout.
 */
function moveOrWait(context: WriteContext, from: ListSide, to: ListSide, timeoutAt: number): void {
  const { argv, line, reply } = context;
  const timeout = secondsArgument(argv, timeoutAt, context.featureLevel);
  if (typeof timeout === "string") return reply.error(timeout);
  const source = findOfType(context, 1, ValueType.List);
  if (source === OTHER_TYPE) return;
  if (source !== 0 && line?.isTaken(1, LIST_QUEUE) !== true) moveElement(context, from, to);
  else if (line === undefined) reply.nullBulk();
  else line.join({ first: 1, count: 1, queue: LIST_QUEUE });
}

const MOVE = {
  group: "list",
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "RW", "insert")],
  cost: seekCost,
} satisfies SharedFacts;

export const lmove: WriteCommand = write("lmove", MOVE, {
  summary: "Moves an element from an end of one list to an end of another",
  since: "6.2.0",
  flags: ["denyoom"],
  syntax: "source:key destination:key <wherefrom: LEFT | RIGHT> <whereto: LEFT | RIGHT>",
  run(context) {
    const from = sideOf(context.argv, 3);
    const to = sideOf(context.argv, 4);
    if (from === null || to === null) context.reply.error(SYNTAX_ERROR);
    else moveElement(context, from, to);
  },
});

export const rpoplpush: WriteCommand = write("rpoplpush", MOVE, {
  summary: "Moves the last element of a list to the head of another",
  since: "1.2.0",
  flags: ["denyoom"],
  syntax: "source:key destination:key",
  deprecatedSince: "6.2.0",
  replacedBy: "`LMOVE` with the `RIGHT` and `LEFT` arguments",
  run: (context) => moveElement(context, "end", "start"),
});

export const blmove: WriteCommand = write("blmove", MOVE, {
  summary:
    "Moves an element from an end of one list to an end of another, blocking until one is " +
    "available",
  since: "6.2.0",
  flags: ["denyoom", "blocking"],
  syntax:
    "source:key destination:key <wherefrom: LEFT | RIGHT> <whereto: LEFT | RIGHT> timeout:double",
  run(context) {
    const from = sideOf(context.argv, 3);
    const to = sideOf(context.argv, 4);
    if (from === null || to === null) context.reply.error(SYNTAX_ERROR);
    else moveOrWait(context, from, to, TIMEOUT_AT);
  },
  waits: waitsForElements(
    () => TIMEOUT_AT,
    // The sides were validated when the client blocked.
    (context) => moveElement(context, sideOf(context.argv, 3)!, sideOf(context.argv, 4)!),
  ),
});

const TIMEOUT_AT = 5;

export const brpoplpush: WriteCommand = write("brpoplpush", MOVE, {
  summary:
    "Moves the last element of a list to the head of another, blocking until one is available",
  since: "2.2.0",
  flags: ["denyoom", "blocking"],
  syntax: "source:key destination:key timeout:double",
  history: [["6.0.0", "The timeout can be fractional."]],
  deprecatedSince: "6.2.0",
  replacedBy: "`BLMOVE` with the `RIGHT` and `LEFT` arguments",
  run: (context) => moveOrWait(context, "end", "start", 3),
  waits: waitsForElements(
    () => 3,
    (context) => moveElement(context, "end", "start"),
  ),
});
