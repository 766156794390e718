import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { moveElement } from "./move-element.ts";
import { seekCost } from "../costs.ts";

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
  keySpecs: [
    {
      flags: ["RW", "access", "delete"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
    {
      flags: ["RW", "insert"],
      beginSearch: { kind: "index", index: 2 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
  ],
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
