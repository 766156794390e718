import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { replyFound } from "./reply-members.ts";
import { subtract } from "./set-operations.ts";
import { combinationCost } from "../combination-costs.ts";
import { keyRange } from "../key-specs.ts";

/** SDIFF key [key ...] */
export const sdiff: ReadCommand = {
  kind: "read",
  name: "sdiff",
  summary: "Returns the difference of sets",
  complexity: "O(N) where N is the number of members of all sets",
  since: "1.0.0",
  group: "set",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "set", "slow"],
  keySpecs: [keyRange(1, -1, "RO", "access")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] }],
  tips: ["nondeterministic_output_order"],
  cost: combinationCost("difference", "set"),
  run: runSdiff,
};

function runSdiff(context: KeyContext): void {
  replyFound(context, (take) => subtract(context, 1, take));
}
