/** The commands that move an element between lists, with their blocking forms. */
import { ValueType, type ListSide } from "@ferrite/storage";
import { arg, keyAt, oneOf, word, write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { seekCost } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { secondsArgument } from "../timeout.ts";
import { LIST_QUEUE } from "../wait-queues.ts";
import { moveElement } from "./move-element.ts";
import { sideOf } from "./ranks.ts";
import { waitsForElements } from "./waits-for-elements.ts";

/**
 * Moves an element from the list at argument 1 to the one at argument 2, or blocks. Argument `timeoutAt` is the
 * timeout.
 */
function moveOrWait(context: WriteContext, from: ListSide, to: ListSide, timeoutAt: number): void {
  const { argv, line, reply } = context;
  const timeout = secondsArgument(argv, timeoutAt);
  if (typeof timeout === "string") {
    reply.error(timeout);
    return;
  }
  const source = findOfType(context, 1, ValueType.List);
  if (source === OTHER_TYPE) return;
  if (source !== 0 && line?.isTaken(1, LIST_QUEUE) !== true) moveElement(context, from, to);
  else if (line === undefined) reply.nullBulk();
  else line.join({ first: 1, count: 1, queue: LIST_QUEUE });
}

/** LMOVE source destination <LEFT | RIGHT> <LEFT | RIGHT> */
export const lmove: WriteCommand = write("lmove", "list", {
  summary: "Moves an element from an end of one list to an end of another",
  complexity: "O(1)",
  since: "6.2.0",
  arity: 5,
  flags: ["write", "denyoom"],
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "RW", "insert")],
  arguments: [
    { name: "source", type: "key", keySpecIndex: 0 },
    { name: "destination", type: "key", keySpecIndex: 1 },
    oneOf("wherefrom", word("LEFT"), word("RIGHT")),
    oneOf("whereto", word("LEFT"), word("RIGHT")),
  ],
  cost: seekCost,
  run(context) {
    const from = sideOf(context.argv, 3);
    const to = sideOf(context.argv, 4);
    if (from === null || to === null) context.reply.error(SYNTAX_ERROR);
    else moveElement(context, from, to);
  },
});

/** RPOPLPUSH source destination */
export const rpoplpush: WriteCommand = write("rpoplpush", "list", {
  summary: "Moves the last element of a list to the head of another",
  complexity: "O(1)",
  since: "1.2.0",
  arity: 3,
  flags: ["write", "denyoom"],
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "RW", "insert")],
  arguments: [
    { name: "source", type: "key", keySpecIndex: 0 },
    { name: "destination", type: "key", keySpecIndex: 1 },
  ],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`LMOVE` with the `RIGHT` and `LEFT` arguments",
  cost: seekCost,
  run: (context) => moveElement(context, "end", "start"),
});

/** BLMOVE source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout */
export const blmove: WriteCommand = write("blmove", "list", {
  summary:
    "Moves an element from an end of one list to an end of another, blocking until one is " +
    "available",
  complexity: "O(1)",
  since: "6.2.0",
  arity: 6,
  flags: ["write", "denyoom", "blocking"],
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "RW", "insert")],
  arguments: [
    { name: "source", type: "key", keySpecIndex: 0 },
    { name: "destination", type: "key", keySpecIndex: 1 },
    oneOf("wherefrom", word("LEFT"), word("RIGHT")),
    oneOf("whereto", word("LEFT"), word("RIGHT")),
    arg("timeout", "double"),
  ],
  cost: seekCost,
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

/** BRPOPLPUSH source destination timeout */
export const brpoplpush: WriteCommand = write("brpoplpush", "list", {
  summary:
    "Moves the last element of a list to the head of another, blocking until one is available",
  complexity: "O(1)",
  since: "2.2.0",
  arity: 4,
  flags: ["write", "denyoom", "blocking"],
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "RW", "insert")],
  arguments: [
    { name: "source", type: "key", keySpecIndex: 0 },
    { name: "destination", type: "key", keySpecIndex: 1 },
    arg("timeout", "double"),
  ],
  history: [["6.0.0", "The timeout can be fractional."]],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`BLMOVE` with the `RIGHT` and `LEFT` arguments",
  cost: seekCost,
  run: (context) => moveOrWait(context, "end", "start", 3),
  waits: waitsForElements(
    () => 3,
    (context) => moveElement(context, "end", "start"),
  ),
});
