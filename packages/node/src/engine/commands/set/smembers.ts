import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openSetToRead, replyMembers } from "./open-set.ts";
import { costPerElement, WALK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** SMEMBERS key */
export const smembers: ReadCommand = {
  kind: "read",
  name: "smembers",
  summary: "Lists the members of a set",
  complexity: "O(N) where N is the number of members of the set",
  since: "1.0.0",
  group: "set",
  arity: 2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "set", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  tips: ["nondeterministic_output_order"],
  cost: costPerElement(WALK_NS),
  run: runSmembers,
};

function runSmembers(context: KeyContext): void {
  const set = openSetToRead(context, 1);
  if (set !== null) replyMembers(context, set);
}
