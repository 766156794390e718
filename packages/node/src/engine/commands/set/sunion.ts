import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { replyFound } from "./reply-members.ts";
import { unite } from "./set-operations.ts";
import { combinationCost } from "../combination-costs.ts";
import { keyRange } from "../key-specs.ts";

/** SUNION key [key ...] */
export const sunion: ReadCommand = {
  kind: "read",
  name: "sunion",
  summary: "Returns the union of sets",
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
  cost: combinationCost("union", "set"),
  run: runSunion,
};

function runSunion(context: KeyContext): void {
  replyFound(context, (take) => unite(context, 1, take));
}
