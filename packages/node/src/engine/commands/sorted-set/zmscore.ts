import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { replyScore } from "./score-reply.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** ZMSCORE key member [member ...] */
export const zmscore: ReadCommand = {
  kind: "read",
  name: "zmscore",
  summary: "Returns the scores of several members",
  complexity: "O(N) where N is the number of members given",
  since: "6.2.0",
  group: "sorted-set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "sortedset", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "member", type: "string", flags: ["multiple"] }],
  cost: seekCost,
  run: runZmscore,
};

function runZmscore(context: KeyContext): void {
  const { argv, reply } = context;
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) replyScore(context, ref, index);
}
