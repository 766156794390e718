import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { tellRemoval } from "../removal-events.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** ZREM key member [member ...] */
export const zrem: WriteCommand = {
  kind: "write",
  name: "zrem",
  summary: "Removes members from a sorted set",
  complexity: "O(M*log(N)) for M members out of N",
  since: "1.2.0",
  group: "sorted-set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "sortedset", "fast"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, { name: "member", type: "string", flags: ["multiple"] }],
  history: [["2.4.0", "Accepts multiple members."]],
  cost: costPerArgument(SEEK_NS),
  run: runZrem,
};

function runZrem(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const { sortedSets } = keyspace;
  let ref = findOfType(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  let removed = 0;
  for (let index = 2; index < argv.count && ref !== 0; index++) {
    const score = sortedSets.find(ref, argv.buffer, argv.starts[index], argv.ends[index]);
    if (Number.isNaN(score)) continue;
    ref = sortedSets.removeFound(ref);
    removed++;
  }
  if (removed > 0) tellRemoval(context, 1, KeyEvent.SortedSet, "zrem", ref === 0);
  reply.integer(removed);
}
