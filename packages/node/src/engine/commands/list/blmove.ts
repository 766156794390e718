import type { WriteCommand, WriteContext } from "../command.ts";
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { moveElement } from "./move-element.ts";
import { moveOrWait } from "./move-or-wait.ts";
import { sideOf } from "./side.ts";
import { waitsForElements } from "./waits-for-elements.ts";
import { seekCost } from "../costs.ts";
import { keyAt } from "../key-specs.ts";

/** BLMOVE source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout */
export const blmove: WriteCommand = {
  kind: "write",
  name: "blmove",
  summary:
    "Moves an element from an end of one list to an end of another, blocking until one is " +
    "available",
  complexity: "O(1)",
  since: "6.2.0",
  group: "list",
  arity: 6,
  flags: ["write", "denyoom", "noscript", "blocking"],
  categories: ["write", "list", "slow", "blocking"],
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "RW", "insert")],
  arguments: [
    { name: "source", type: "key", keySpecIndex: 0 },
    { name: "destination", type: "key", keySpecIndex: 1 },
    {
      name: "wherefrom",
      type: "oneof",
      arguments: [
        { name: "left", type: "pure-token", token: "LEFT" },
        { name: "right", type: "pure-token", token: "RIGHT" },
      ],
    },
    {
      name: "whereto",
      type: "oneof",
      arguments: [
        { name: "left", type: "pure-token", token: "LEFT" },
        { name: "right", type: "pure-token", token: "RIGHT" },
      ],
    },
    { name: "timeout", type: "double" },
  ],
  needsLevel: APPLICATIONS_LEVEL,
  cost: seekCost,
  run: runBlmove,
  waits: waitsForElements(
    () => TIMEOUT_AT,
    // The sides were read when the client began to wait.
    (context) => moveElement(context, sideOf(context.argv, 3)!, sideOf(context.argv, 4)!),
  ),
};

const TIMEOUT_AT = 5;

function runBlmove(context: WriteContext): void {
  const from = sideOf(context.argv, 3);
  const to = sideOf(context.argv, 4);
  if (from === null || to === null) context.reply.error(SYNTAX_ERROR);
  else moveOrWait(context, from, to, TIMEOUT_AT);
}
