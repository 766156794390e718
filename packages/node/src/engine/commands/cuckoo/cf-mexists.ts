import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { findFilter } from "./found-filter.ts";
import { cuckooLookupCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** CF.MEXISTS key item [item ...] */
export const cfMexists: ReadCommand = {
  kind: "read",
  name: "cf.mexists",
  summary: "Checks whether each item may be in a cuckoo filter",
  complexity: "O(K*N) for K sub-filters, N items",
  since: "1.0.0",
  group: "probabilistic",
  arity: -3,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "item", type: "string", flags: ["multiple"] }],
  cost: cuckooLookupCost,
  run: runMexists,
};

function runMexists(context: KeyContext): void {
  const { argv, reply } = context;
  const filter = findFilter(context);
  reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) {
    reply.boolean(filter !== null && filter.has(argv.buffer, argv.starts[index], argv.ends[index]));
  }
}
