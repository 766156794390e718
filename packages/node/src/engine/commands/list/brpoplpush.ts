import type { WriteCommand } from "../command.ts";
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import { moveElement } from "./move-element.ts";
import { moveOrWait } from "./move-or-wait.ts";
import { waitsForElements } from "./waits-for-elements.ts";
import { seekCost } from "../costs.ts";
import { keyAt } from "../key-specs.ts";

/** BRPOPLPUSH source destination timeout */
export const brpoplpush: WriteCommand = {
  kind: "write",
  name: "brpoplpush",
  summary:
    "Moves the last element of a list to the head of another, blocking until one is available",
  complexity: "O(1)",
  since: "2.2.0",
  group: "list",
  arity: 4,
  flags: ["write", "denyoom", "noscript", "blocking"],
  categories: ["write", "list", "slow", "blocking"],
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "RW", "insert")],
  arguments: [
    { name: "source", type: "key", keySpecIndex: 0 },
    { name: "destination", type: "key", keySpecIndex: 1 },
    { name: "timeout", type: "double" },
  ],
  history: [["6.0.0", "The timeout can be fractional."]],
  docFlags: ["deprecated"],
  deprecatedSince: "6.2.0",
  replacedBy: "`BLMOVE` with the `RIGHT` and `LEFT` arguments",
  needsLevel: APPLICATIONS_LEVEL,
  cost: seekCost,
  run: (context) => moveOrWait(context, "end", "start", 3),
  waits: waitsForElements(
    () => 3,
    (context) => moveElement(context, "end", "start"),
  ),
};
