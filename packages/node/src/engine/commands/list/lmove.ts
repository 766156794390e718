import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { moveElement } from "./move-element.ts";
import { sideOf } from "./side.ts";
import { seekCost } from "../costs.ts";
import { keyAt } from "../key-specs.ts";

/** LMOVE source destination <LEFT | RIGHT> <LEFT | RIGHT> */
export const lmove: WriteCommand = {
  kind: "write",
  name: "lmove",
  summary: "Moves an element from an end of one list to an end of another",
  complexity: "O(1)",
  since: "6.2.0",
  group: "list",
  arity: 5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "list", "slow"],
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
  ],
  cost: seekCost,
  run: runLmove,
};

function runLmove(context: WriteContext): void {
  const from = sideOf(context.argv, 3);
  const to = sideOf(context.argv, 4);
  if (from === null || to === null) context.reply.error(SYNTAX_ERROR);
  else moveElement(context, from, to);
}
