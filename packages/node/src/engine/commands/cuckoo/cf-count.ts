import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { findFilter } from "./found-filter.ts";
import { cuckooLookupCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** CF.COUNT key item */
export const cfCount: ReadCommand = {
  kind: "read",
  name: "cf.count",
  summary: "Returns the estimated count of an item in a cuckoo filter",
  complexity: "O(K) for K sub-filters",
  since: "1.0.0",
  group: "probabilistic",
  arity: 3,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "item", type: "string" }],
  cost: cuckooLookupCost,
  run: runCount,
};

function runCount(context: KeyContext): void {
  const { argv, reply } = context;
  const filter = findFilter(context);
  reply.integer(filter === null ? 0 : filter.count(argv.buffer, argv.starts[2], argv.ends[2]));
}
