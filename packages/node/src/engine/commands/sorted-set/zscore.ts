import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { replyScore } from "./score-reply.ts";
import { seekCost } from "../costs.ts";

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
  keySpecs: [
    {
      flags: ["RO", "access"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
  ],
  arguments: [
    { name: "key", type: "key", keySpecIndex: 0 },
    { name: "member", type: "string" },
  ],
  cost: seekCost,
  run: runZscore,
};

function runZscore(context: KeyContext): void {
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref !== OTHER_TYPE) replyScore(context, ref, 2);
}
