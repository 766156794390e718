import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { subtract } from "./set-operations.ts";
import { storeMembers } from "./store-members.ts";
import { combinationCost } from "../combination-costs.ts";
import { keyAt, keyRange } from "../key-specs.ts";

/** SDIFFSTORE destination key [key ...] */
export const sdiffstore: WriteCommand = {
  kind: "write",
  name: "sdiffstore",
  summary: "Stores the difference of sets",
  complexity: "O(N) where N is the number of members of all sets",
  since: "1.0.0",
  group: "set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "set", "slow"],
  keySpecs: [keyAt(1, "OW", "update"), keyRange(2, -1, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "key", type: "key", keySpecIndex: 1, flags: ["multiple"] },
  ],
  grows: "byCopies",
  cost: combinationCost("difference", "storedSet"),
  run: runSdiffstore,
};

function runSdiffstore(context: WriteContext): void {
  storeMembers(context, "sdiffstore", (take) => subtract(context, 2, take));
}
