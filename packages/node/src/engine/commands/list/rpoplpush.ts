import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { moveElement } from "./move-element.ts";
import { seekCost } from "../costs.ts";
import { keyAt } from "../key-specs.ts";

/** RPOPLPUSH source destination */
export const rpoplpush: WriteCommand = {
  kind: "write",
  name: "rpoplpush",
  summary: "Moves the last element of a list to the head of another",
  complexity: "O(1)",
  since: "1.2.0",
  group: "list",
  arity: 3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "list", "slow"],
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
};
