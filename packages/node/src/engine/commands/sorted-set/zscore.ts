import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { replyScore } from "./score-reply.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** ZSCORE key member */
export const zscore: ReadCommand = {
  kind: "read",
  name: "zscore",
  summary: "Returns the score of a member",
  complexity: "O(1)",
  since: "1.2.0",
  group: "sorted-set",
  arity: 3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "sortedset", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "member", type: "string" }],
  cost: seekCost,
  run: runZscore,
};

function runZscore(context: KeyContext): void {
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref !== OTHER_TYPE) replyScore(context, ref, 2);
}
