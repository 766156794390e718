import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { intersect } from "./set-operations.ts";
import { storeMembers } from "./store-members.ts";
import { combinationCost } from "../combination-costs.ts";
import { keyAt, keyRange } from "../key-specs.ts";

/** SINTERSTORE destination key [key ...] */
export const sinterstore: WriteCommand = {
  kind: "write",
  name: "sinterstore",
  summary: "Stores the intersection of sets",
  complexity: "O(N*M) in the worst case, for M sets of which the smallest has N members",
  since: "1.0.0",
  group: "set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "set", "slow"],
  keySpecs: [keyAt(1, "RW", "update"), keyRange(2, -1, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "key", type: "key", keySpecIndex: 1, flags: ["multiple"] },
  ],
  grows: "byCopies",
  cost: combinationCost("intersection", "storedSet"),
  run: runSinterstore,
};

function runSinterstore(context: WriteContext): void {
  storeMembers(context, "sinterstore", (take) => intersect(context, 2, context.argv.count, take));
}
