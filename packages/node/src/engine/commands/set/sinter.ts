import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { replyFound } from "./reply-members.ts";
import { intersect } from "./set-operations.ts";
import { combinationCost } from "../combination-costs.ts";
import { keyRange } from "../key-specs.ts";

/** SINTER key [key ...] */
export const sinter: ReadCommand = {
  kind: "read",
  name: "sinter",
  summary: "Returns the intersection of sets",
  complexity: "O(N*M) in the worst case, for M sets of which the smallest has N members",
  since: "1.0.0",
  group: "set",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "set", "slow"],
  keySpecs: [keyRange(1, -1, "RO", "access")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] }],
  tips: ["nondeterministic_output_order"],
  cost: combinationCost("intersection", "set"),
  run: runSinter,
};

function runSinter(context: KeyContext): void {
  replyFound(context, (take) => intersect(context, 1, context.argv.count, take));
}
